// SPDX-License-Identifier: Apache-2.0
/* journald's native protocol, as far as journal_writer.h uses it. An entry consists of lines
 * "FIELD=value" and ends with an empty line. A datagram can hold several entries. */
#pragma once

#define JOURNAL_SOCKET "/run/systemd/journal/socket"

/* The values of MESSAGE_ID. They are listed in docs/logs.md and must never change. */
#define MESSAGE_TASK_LAUNCHED "6e3283b9843e44808fd5bae128086656"
#define MESSAGE_TASK_STARTED "d070fca4134447f3adb089ccba1f58f2"
#define MESSAGE_TASK_START_FAILED "17ccf2a7a2e745449bba6822f3fb630d"
#define MESSAGE_TASK_EXITED "aa4e501ec1d74f95b8b15055d59320ee"
#define MESSAGE_TASK_OOM_KILLED "9c5054104be44507a42f9359f46e5d7b"
#define MESSAGE_TASK_RESTART_REQUESTED "5c2b388c9e774fb2b868b96d562d8a8f"
#define MESSAGE_TASK_RESTARTING "685fb3d982c4408ab2b3312776230ef8"
#define MESSAGE_TASK_FAILED "0b909affad4b48418fa7bb5d08103639"
#define MESSAGE_CHECK_FAILED "3185a6a67b4a405f96c3638364d79a35"
#define MESSAGE_OUTPUT_DROPPED "db91d302c2ee473a8dd0d28ffc5a84f3"

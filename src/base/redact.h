// SPDX-License-Identifier: Apache-2.0
/* Texts for people and logs, without what must not be in them. */
#pragma once

/* Takes the passwords and the values of parameters out of all URLs in the text:
 * "ssh://me:@host/x?sshkey=&ref=". Over HTTP the user goes, too: some servers take a token there.
 */
void redact_urls(char *text);

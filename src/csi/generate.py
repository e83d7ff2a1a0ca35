#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Compiles a .proto file to C structs and descriptors.

  generate.py PROTOC_C PROTO_FILE OUTPUT_DIRECTORY

protoc-c also writes six functions for each message, and version 1.3 has no option against that.
They are removed to save space, because the library's generic functions need only the descriptors.
"""

import re
import subprocess
import sys
from pathlib import Path

FUNCTION = re.compile(r"^\w+[\s*]+\w+__\w+\s*\([^)]*\)\n\{\n.*?^\}\n", re.M | re.S)
INITIALIZER = re.compile(r"\(ProtobufCMessageInit\) *\w+")


def main() -> None:
    compiler, proto, directory = map(Path, sys.argv[1:])
    subprocess.run([compiler, f"-I{proto.parent}", f"--c_out={directory}", proto], check=True)
    source = directory / f"{proto.stem}.pb-c.c"
    source.write_text(INITIALIZER.sub("NULL", FUNCTION.sub("", source.read_text())))


if __name__ == "__main__":
    main()

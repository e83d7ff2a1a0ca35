#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Prints C source for the library functions that a normally linked program calls (lazy.h).

  generate.py stubs|references PROGRAM DIRECT_LIBRARIES COMPILER...

`stubs` defines each function, so that a second link drops its library. `references` is a program
that refers to each function, from which packaging tools learn the dependencies.

DIRECT_LIBRARIES is a list of names, such as "libuv,libm", that stay linked. So does a library that
the compiler does not find by itself, or whose data the program uses.
"""

import os
import re
import subprocess
import sys
from typing import NamedTuple


class Symbol(NamedTuple):
    name: str
    version: str
    is_function: bool
    is_defined: bool


def output_of(*argv: str) -> str:
    return subprocess.check_output(argv, text=True, env={**os.environ, "LC_ALL": "C"})


def read_symbols(path: str) -> list[Symbol]:
    row = r"(?m)^ *\d+: \S+ +\S+ (FUNC|IFUNC|OBJECT|TLS) +\S+ +\S+ +(\S+) (\w+)@*(\S*)"
    found = re.findall(row, output_of("readelf", "--wide", "--dyn-syms", path))
    return [Symbol(name, version, "FUNC" in kind, at != "UND") for kind, at, name, version in found]


def find_lazy_functions(program: str, direct: list[str], compiler: list[str]) -> dict[Symbol, str]:
    """Returns the name of each function's library."""
    used = [s for s in read_symbols(program) if not s.is_defined or not s.is_function]
    functions: dict[Symbol, str] = {}
    for library in re.findall(r"\(NEEDED\).*\[(.+)\]", output_of("readelf", "--dynamic", program)):
        path = output_of(*compiler, f"-print-file-name={library}").strip()
        if library.startswith("ld-") or library.split(".")[0] in direct or not os.path.isabs(path):
            continue
        offered = {(s.name, s.version) for s in read_symbols(path) if s.is_defined}
        own = sorted(s for s in used if (s.name, s.version) in offered and s not in functions)
        if all(symbol.is_function for symbol in own):
            functions.update(dict.fromkeys(own, library))
    return functions


def print_stubs(functions: dict[Symbol, str]) -> None:
    print('#include "lazy/stubs.h"\nLAZY_DISPATCHER();')
    for index, symbol in enumerate(functions):
        print(f'LAZY_STUB({index}, "{symbol.name}");')
    print("const struct lazy_function lazy_functions[] = {")
    for symbol, library in functions.items():
        version = f'"{symbol.version}"' if symbol.version else "NULL"
        print(f'    {{"{library}", "{symbol.name}", {version}}},')
    print("    {NULL},\n};")
    print(f'_Static_assert({len(functions)} * sizeof(void *) <= LAZY_TABLE_BYTES, "too many");')


def print_references(functions: dict[Symbol, str]) -> None:
    for symbol in functions:
        print(f"void {symbol.name}(void);")
    print("static void (*const volatile functions[])(void) = {")
    for symbol in functions:
        print(f"    {symbol.name},")
    print("    0,\n};")
    print(f"int main(void) {{ return functions[{len(functions)}] != 0; }}")


def main() -> None:
    kind, program, direct, *compiler = sys.argv[1:]
    functions = find_lazy_functions(program, ["libc", *direct.split(",")], compiler)
    {"stubs": print_stubs, "references": print_references}[kind](functions)


if __name__ == "__main__":
    main()

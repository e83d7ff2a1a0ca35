// SPDX-License-Identifier: Apache-2.0
#include "systemd/elf_machine.h"

#include <elf.h>
#include <endian.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/macros.h"

/* The linker defines this as the header of the running program. The members that are used here have
 * the same offsets in 32-bit files. */
extern const Elf64_Ehdr __ehdr_start __attribute__((visibility("hidden")));

enum { MACHINE_LOONGARCH = 258 }; /* glibc has EM_LOONGARCH only since 2.36. */

static const char *machine_name(uint16_t machine)
{
    static const struct {
        uint16_t machine;
        const char *name;
    } names[] = {
        {EM_X86_64, "amd64"}, {EM_AARCH64, "arm64"}, {EM_386, "386"},
        {EM_ARM, "arm"},      {EM_RISCV, "riscv64"}, {EM_PPC64, "ppc64"},
        {EM_S390, "s390x"},   {EM_MIPS, "mips"},     {MACHINE_LOONGARCH, "loong64"},
    };
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (names[i].machine == machine)
            return names[i].name;
    return "an unknown CPU";
}

uint16_t elf_machine_read_foreign(const char *path)
{
    Elf64_Ehdr h;
    const size_t needed = offsetof(Elf64_Ehdr, e_version);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 || read(fd, &h, needed) != (ssize_t)needed ||
        memcmp(h.e_ident, ELFMAG, SELFMAG) != 0)
        return 0;
    const uint16_t machine =
        h.e_ident[EI_DATA] == ELFDATA2MSB ? be16toh(h.e_machine) : le16toh(h.e_machine);
    return machine == __ehdr_start.e_machine ? 0 : machine;
}

void elf_machine_format_mismatch(uint16_t machine, char *text, size_t size)
{
    snprintf(text, size, "wrong architecture: this program is for %s, but the node is %s",
             machine_name(machine), machine_name(__ehdr_start.e_machine));
}

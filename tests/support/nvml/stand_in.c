// SPDX-License-Identifier: Apache-2.0
/* A stand-in for libnvidia-ml.so.1 with two GPUs. Its values are made up, and it lacks some
 * optional functions. The second GPU depends on the files "lost", "ecc" and "mig" in the directory
 * that $NVML_STAND_IN names, or else in /run/nvml. While there is a file "hang", the library
 * blocks. */
#include <limits.h>
#include <stdio.h>

#include "devices/nvml.h"

#pragma GCC diagnostic ignored "-Wmissing-prototypes"

struct nvml_device {
    const char *uuid, *name;
    unsigned number;
    unsigned long long mib;
};

static struct nvml_device gpus[] = {{"GPU-0", "NVIDIA A30", 0, 24576},
                                    {"GPU-1", "NVIDIA A30", 1, 24576}};
static struct nvml_device slices[] = {{"MIG-3", "NVIDIA A30 MIG 1g.6gb", 3, 5952},
                                      {"MIG-4", "NVIDIA A30 MIG 1g.6gb", 4, 5952}};

static bool is_in_state(const char *state)
{
    char path[PATH_MAX];
    const char *dir = getenv("NVML_STAND_IN");
    snprintf(path, sizeof(path), "%s/%s", dir ? dir : "/run/nvml", state);
    return access(path, F_OK) == 0;
}

#define NUMBER(function, value)                                                                    \
    int function(struct nvml_device *d, unsigned *ret)                                             \
    {                                                                                              \
        *ret = (value);                                                                            \
        return NVML_SUCCESS;                                                                       \
    }
#define TEXT(function, value)                                                                      \
    int function(struct nvml_device *d, char *ret, unsigned size)                                  \
    {                                                                                              \
        snprintf(ret, size, "%s", (value));                                                        \
        return NVML_SUCCESS;                                                                       \
    }

static unsigned milliwatts = 30000;

NUMBER(nvmlDeviceGetMinorNumber, d->number)
NUMBER(nvmlDeviceGetPowerManagementDefaultLimit, 165000)
NUMBER(nvmlDeviceGetPowerUsage, milliwatts += 1000)
NUMBER(nvmlDeviceGetMaxPcieLinkWidth, 16)
NUMBER(nvmlDeviceGetMaxPcieLinkGeneration, 4)
NUMBER(nvmlDeviceGetPersistenceMode, 1)
NUMBER(nvmlDeviceGetMaxMigDeviceCount, 4)
NUMBER(nvmlDeviceGetGpuInstanceId, d->number)
NUMBER(nvmlDeviceGetComputeInstanceId, 0)
TEXT(nvmlDeviceGetUUID, d->uuid)
TEXT(nvmlDeviceGetName, d->name)

int nvmlInit_v2(void)
{
    return NVML_SUCCESS;
}

const char *nvmlErrorString(int code)
{
    return code == NVML_GPU_IS_LOST ? "GPU is lost" : "Unknown Error";
}

int nvmlSystemGetDriverVersion(char *ret, unsigned size)
{
    snprintf(ret, size, "550.54.15");
    return NVML_SUCCESS;
}

int nvmlDeviceGetCount_v2(unsigned *ret)
{
    while (is_in_state("hang"))
        usleep(100000);
    *ret = ARRAY_LEN(gpus);
    return NVML_SUCCESS;
}

int nvmlDeviceGetHandleByIndex_v2(unsigned index, struct nvml_device **ret)
{
    *ret = &gpus[index];
    return index == 1 && is_in_state("lost") ? NVML_GPU_IS_LOST : NVML_SUCCESS;
}

int nvmlDeviceGetPciInfo_v3(struct nvml_device *d, struct nvml_pci *ret)
{
    *ret = (struct nvml_pci){.bus = 0x3b + d->number};
    snprintf(ret->bus_id, sizeof(ret->bus_id), "00000000:%02X:00.0", ret->bus);
    return NVML_SUCCESS;
}

int nvmlDeviceGetMemoryInfo(struct nvml_device *d, struct nvml_memory *ret)
{
    *ret = (struct nvml_memory){d->mib << 20, (d->mib - 100) << 20, 100 << 20};
    return NVML_SUCCESS;
}

int nvmlDeviceGetMaxClockInfo(struct nvml_device *d, int which, unsigned *ret)
{
    *ret = which == NVML_CLOCK_MEMORY ? 1215 : 1440;
    return NVML_SUCCESS;
}

int nvmlDeviceGetMigMode(struct nvml_device *d, unsigned *ret, unsigned *ret_pending)
{
    *ret = *ret_pending = is_in_state("mig");
    return d->number == 1 ? NVML_SUCCESS : NVML_NOT_SUPPORTED;
}

int nvmlDeviceGetMigDeviceHandleByIndex(struct nvml_device *d, unsigned index,
                                        struct nvml_device **ret)
{
    *ret = &slices[index / 2];
    return index % 2 ? NVML_SUCCESS : NVML_NOT_FOUND;
}

int nvmlDeviceGetTotalEccErrors(struct nvml_device *d, int kind, int period,
                                unsigned long long *ret)
{
    *ret = d->number == 1 && is_in_state("ecc");
    return NVML_SUCCESS;
}

// SPDX-License-Identifier: Apache-2.0
#include "devices/nvml.h"

#include <dlfcn.h>
#include <errno.h>
#include <string.h>

#define AT(member) offsetof(struct nvml, member)

static const struct {
    size_t offset;
    const char *name;
} symbols[] = {
    {AT(init), "nvmlInit_v2"},
    {AT(error_text), "nvmlErrorString"},
    {AT(driver_version), "nvmlSystemGetDriverVersion"},
    {AT(count), "nvmlDeviceGetCount_v2"},
    {AT(device), "nvmlDeviceGetHandleByIndex_v2"},
    {AT(pci), "nvmlDeviceGetPciInfo_v3"},
    {AT(uuid), "nvmlDeviceGetUUID"},
    {AT(name), "nvmlDeviceGetName"},
    {AT(memory), "nvmlDeviceGetMemoryInfo"},
    {AT(minor_number), "nvmlDeviceGetMinorNumber"},
    {AT(bar1), "nvmlDeviceGetBAR1MemoryInfo"},
    {AT(power_limit), "nvmlDeviceGetPowerManagementDefaultLimit"},
    {AT(power_usage), "nvmlDeviceGetPowerUsage"},
    {AT(link_width), "nvmlDeviceGetMaxPcieLinkWidth"},
    {AT(link_generation), "nvmlDeviceGetMaxPcieLinkGeneration"},
    {AT(display_mode), "nvmlDeviceGetDisplayMode"},
    {AT(persistence_mode), "nvmlDeviceGetPersistenceMode"},
    {AT(mig_count), "nvmlDeviceGetMaxMigDeviceCount"},
    {AT(gpu_instance), "nvmlDeviceGetGpuInstanceId"},
    {AT(compute_instance), "nvmlDeviceGetComputeInstanceId"},
    {AT(mig_mode), "nvmlDeviceGetMigMode"},
    {AT(encoder_load), "nvmlDeviceGetEncoderUtilization"},
    {AT(decoder_load), "nvmlDeviceGetDecoderUtilization"},
    {AT(max_clock), "nvmlDeviceGetMaxClockInfo"},
    {AT(temperature), "nvmlDeviceGetTemperature"},
    {AT(mig_device), "nvmlDeviceGetMigDeviceHandleByIndex"},
    {AT(utilization), "nvmlDeviceGetUtilizationRates"},
    {AT(ecc_counts), "nvmlDeviceGetDetailedEccErrors"},
    {AT(ecc_total), "nvmlDeviceGetTotalEccErrors"},
};

static int initialize_library(void *handle, struct nvml *api, struct err *err)
{
    for (size_t i = 0; i < ARRAY_LEN(symbols); i++) {
        void *function = dlsym(handle, symbols[i].name);
        if (!function && symbols[i].offset < AT(bar1))
            return err_set(err, -ENOSYS, "the library lacks %s", symbols[i].name);
        memcpy((char *)api + symbols[i].offset, &function, sizeof(function));
    }
    const int code = api->init();
    return code == NVML_SUCCESS ? 0 : err_set(err, -EIO, "%s", api->error_text(code));
}

const struct nvml *nvml_load(const char *library, struct err *err)
{
    static struct nvml api;
    static void *handle;
    if (handle)
        return &api;
    handle = dlopen(library, RTLD_LAZY);
    if (!handle)
        err_set(err, -ENOENT, "%s", dlerror());
    else if (initialize_library(handle, &api, err) < 0)
        dlclose(take_ptr(handle)); /* The operator may install another version. */
    return handle ? &api : NULL;
}

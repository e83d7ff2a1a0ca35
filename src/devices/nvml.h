// SPDX-License-Identifier: Apache-2.0
/* Declares the part of the NVIDIA Management Library's ABI that is used here, so that the build
 * needs nothing from NVIDIA. Each function returns NVML_SUCCESS or an error code. */
#pragma once
#include "base/err.h"

#define NVML_LIBRARY "libnvidia-ml.so.1"

enum {
    NVML_SUCCESS = 0,
    NVML_INVALID_ARGUMENT = 2,
    NVML_NOT_SUPPORTED = 3,
    NVML_NOT_FOUND = 6,
    NVML_GPU_IS_LOST = 15
};
enum { NVML_CLOCK_GRAPHICS = 0, NVML_CLOCK_MEMORY = 2 };
enum { NVML_ECC_CORRECTED = 0, NVML_ECC_UNCORRECTED = 1 };
enum { NVML_ECC_VOLATILE = 0, NVML_SENSOR_GPU = 0, NVML_TEXT_SIZE = 96 };

struct nvml_device;
struct nvml_memory {
    unsigned long long total, free, used;
};
struct nvml_pci {
    char legacy_bus_id[16];
    unsigned domain, bus, device, device_id, subsystem_id;
    char bus_id[32];
};
struct nvml_utilization {
    unsigned gpu, memory;
};
struct nvml_ecc_counts {
    unsigned long long l1, l2, memory, registers;
};

typedef int nvml_number_fn(struct nvml_device *d, unsigned *ret);
typedef int nvml_pair_fn(struct nvml_device *d, unsigned *ret, unsigned *ret_second);
typedef int nvml_selected_fn(struct nvml_device *d, int which, unsigned *ret);
typedef int nvml_text_fn(struct nvml_device *d, char *ret, unsigned size);
typedef int nvml_memory_fn(struct nvml_device *d, struct nvml_memory *ret);

struct nvml {
    int (*init)(void);
    const char *(*error_text)(int code);
    int (*driver_version)(char *ret, unsigned size);
    int (*count)(unsigned *ret);
    int (*device)(unsigned index, struct nvml_device **ret);
    int (*pci)(struct nvml_device *d, struct nvml_pci *ret);
    nvml_text_fn *uuid, *name;
    nvml_memory_fn *memory;
    nvml_number_fn *minor_number;
    /* The remaining functions are NULL if the library lacks them. */
    nvml_memory_fn *bar1;
    nvml_number_fn *power_limit, *power_usage, *link_width, *link_generation, *display_mode,
        *persistence_mode, *mig_count, *gpu_instance, *compute_instance;
    nvml_pair_fn *mig_mode, *encoder_load, *decoder_load;
    nvml_selected_fn *max_clock, *temperature;
    int (*mig_device)(struct nvml_device *d, unsigned index, struct nvml_device **ret);
    int (*utilization)(struct nvml_device *d, struct nvml_utilization *ret);
    int (*ecc_counts)(struct nvml_device *d, int kind, int period, struct nvml_ecc_counts *ret);
    int (*ecc_total)(struct nvml_device *d, int kind, int period, unsigned long long *ret);
};

/* Loads and initializes the library, which then stays loaded. Returns NULL on failure. */
const struct nvml *nvml_load(const char *library, struct err *err);

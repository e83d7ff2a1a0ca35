// SPDX-License-Identifier: Apache-2.0
/* Detects NVIDIA GPUs and their MIG instances, with the names and units of Nomad's NVIDIA plugin.
 */
#include <stdio.h>
#include <sys/sysinfo.h>

#include "devices/nvml.h"
#include "devices/scan.h"

struct gpu {
    struct scan *scan;
    const struct nvml *api;
    struct nvml_device *handle; /* This is the whole GPU, also for a MIG instance. */
    unsigned minor_number;
};

/* The query functions give -1 for a value that is not available. */
static int64_t query_number(nvml_number_fn *f, struct nvml_device *d)
{
    unsigned n;
    return f && f(d, &n) == NVML_SUCCESS ? (int64_t)n : -1;
}

static int64_t query_first(nvml_pair_fn *f, struct nvml_device *d)
{
    unsigned n, second;
    return f && f(d, &n, &second) == NVML_SUCCESS ? (int64_t)n : -1;
}

static int64_t query_selected(nvml_selected_fn *f, struct nvml_device *d, int which)
{
    unsigned n;
    return f && f(d, which, &n) == NVML_SUCCESS ? (int64_t)n : -1;
}

static int64_t query_watts(nvml_number_fn *f, struct nvml_device *d)
{
    const int64_t milliwatts = query_number(f, d);
    return milliwatts < 0 ? -1 : milliwatts / 1000;
}

static struct device_stat query_bar1(const struct gpu *g)
{
    struct device_stat stat = {"BAR1 buffer state", "MiB", "Used and total BAR1 memory", -1, -1};
    struct nvml_memory m;
    if (g->api->bar1 && g->api->bar1(g->handle, &m) == NVML_SUCCESS) {
        stat.value = (int64_t)(m.used >> 20);
        stat.total = (int64_t)(m.total >> 20);
    }
    return stat;
}

static const char *name_mode(int64_t mode)
{
    return mode < 0 ? "N/A" : mode ? "Enabled" : "Disabled";
}

/* These are limits and not current readings, which would make the node register again and again. */
static void add_attributes(const struct gpu *g, struct host_device *d)
{
    struct scan *s = g->scan;
    const struct nvml *api = g->api;
    char version[NVML_TEXT_SIZE];
    const int64_t generation = query_number(api->link_generation, g->handle);
    if (api->driver_version(version, sizeof(version)) == NVML_SUCCESS)
        scan_set_text(s, d, "driver_version", version);
    scan_set_number(s, d, "power", query_watts(api->power_limit, g->handle), "W");
    scan_set_number(s, d, "bar1", query_bar1(g).total, "MiB");
    scan_set_number(s, d, "cores_clock",
                    query_selected(api->max_clock, g->handle, NVML_CLOCK_GRAPHICS), "MHz");
    scan_set_number(s, d, "memory_clock",
                    query_selected(api->max_clock, g->handle, NVML_CLOCK_MEMORY), "MHz");
    /* Jobs are written for the plugin's values, although those are too low from PCIe 5 on. */
    scan_set_number(s, d, "pci_bandwidth",
                    MAX(generation - 2, 0) * 1024 * query_number(api->link_width, g->handle),
                    "MB/s");
    scan_set_text(s, d, "display_state", name_mode(query_number(api->display_mode, g->handle)));
    scan_set_text(s, d, "persistence_mode",
                  name_mode(query_number(api->persistence_mode, g->handle)));
}

static void add_stats(const struct gpu *g, struct host_device *d, struct device_stat memory)
{
    const struct nvml *api = g->api;
    struct nvml_device *h = g->handle;
    struct nvml_utilization load = {0};
    struct nvml_ecc_counts ecc = {0};
    const bool has_load = api->utilization && api->utilization(h, &load) == NVML_SUCCESS;
    const bool has_ecc =
        api->ecc_counts &&
        api->ecc_counts(h, NVML_ECC_CORRECTED, NVML_ECC_VOLATILE, &ecc) == NVML_SUCCESS;
    const struct device_stat stats[] = {
        memory,
        query_bar1(g),
        {"Power usage", "W", "Power draw and its default limit", query_watts(api->power_usage, h),
         query_watts(api->power_limit, h)},
        {"GPU utilization", "%", "Share of time in which the GPU was busy",
         has_load ? (int64_t)load.gpu : -1},
        {"Memory utilization", "%", "Share of time in which the memory was busy",
         has_load ? (int64_t)load.memory : -1},
        {"Encoder utilization", "%", "Load of the video encoder",
         query_first(api->encoder_load, h)},
        {"Decoder utilization", "%", "Load of the video decoder",
         query_first(api->decoder_load, h)},
        {"Temperature", "C", "Temperature of the chip",
         query_selected(api->temperature, h, NVML_SENSOR_GPU)},
        {"ECC L1 errors", "#", "Corrected errors in the L1 cache", has_ecc ? (int64_t)ecc.l1 : -1},
        {"ECC L2 errors", "#", "Corrected errors in the L2 cache", has_ecc ? (int64_t)ecc.l2 : -1},
        {"ECC memory errors", "#", "Corrected errors in the memory",
         has_ecc ? (int64_t)ecc.memory : -1},
    };
    scan_set_stats(g->scan, d, stats, ARRAY_LEN(stats));
}

static void add_capability(struct scan *s, struct host_device *d, const char *dir, unsigned flags)
{
    unsigned number;
    if (sscanf(scan_read(s, dir, "access"), "DeviceFileMinor: %u", &number) != 1) {
        d->problem = scan_format(s, "%s/access cannot be read", dir);
        return;
    }
    struct device_file *f =
        scan_add_file(s, d, scan_format(s, "/dev/nvidia-caps/nvidia-cap%u", number), flags);
    if (f)
        f->is_read_only = true;
}

static void add_files(const struct gpu *g, struct host_device *d, struct nvml_device *instance)
{
    static const char *const optional[] = {NVIDIA_UVM, "/dev/nvidia-uvm-tools",
                                           "/dev/nvidia-modeset"};
    struct scan *s = g->scan;
    const bool is_mig = instance != g->handle;
    if (is_mig) {
        const char *dir =
            scan_format(s, "/proc/driver/nvidia/capabilities/gpu%u/mig/gi%d", g->minor_number,
                        (int)query_number(g->api->gpu_instance, instance));
        const int compute = (int)query_number(g->api->compute_instance, instance);
        add_capability(s, d, scan_format(s, "%s/ci%d", dir, compute), 0);
        add_capability(s, d, dir, FILE_SHARED);
    }
    (void)scan_add_file(s, d, scan_format(s, "/dev/nvidia%u", g->minor_number),
                        is_mig ? FILE_SHARED : 0);
    (void)scan_add_file(s, d, "/dev/nvidiactl", FILE_SHARED);
    for (size_t i = 0; i < ARRAY_LEN(optional); i++)
        (void)scan_add_file(s, d, optional[i], FILE_SHARED | FILE_OPTIONAL);
}

static void add_locality(const struct gpu *g, struct host_device *d)
{
    struct nvml_pci pci;
    if (g->api->pci(g->handle, &pci) != NVML_SUCCESS)
        return;
    scan_locate(g->scan, d,
                scan_format(g->scan, "/sys/bus/pci/devices/%04x:%02x:%02x.0", pci.domain, pci.bus,
                            pci.device));
    if (d->locality)
        d->locality->pci_bus_id = scan_format(g->scan, "%.32s", pci.bus_id);
}

/* A GPU without memory of its own uses the host's. */
static int read_memory(const struct gpu *g, struct nvml_device *instance, struct nvml_memory *ret)
{
    struct sysinfo host;
    const int code = g->api->memory(instance, ret);
    if (code != NVML_NOT_SUPPORTED || sysinfo(&host) < 0)
        return code;
    ret->total = (unsigned long long)host.totalram * host.mem_unit;
    ret->used = ret->total - (unsigned long long)host.freeram * host.mem_unit;
    return NVML_SUCCESS;
}

static bool has_memory_errors(const struct gpu *g)
{
    unsigned long long n;
    return g->api->ecc_total &&
           g->api->ecc_total(g->handle, NVML_ECC_UNCORRECTED, NVML_ECC_VOLATILE, &n) ==
               NVML_SUCCESS &&
           n > 0;
}

/* This function and the next two return a code of NVML. */
static int add_instance(const struct gpu *g, struct nvml_device *instance)
{
    char uuid[NVML_TEXT_SIZE], name[NVML_TEXT_SIZE];
    struct nvml_memory m;
    int code = g->api->uuid(instance, uuid, sizeof(uuid));
    if (code == NVML_SUCCESS)
        code = g->api->name(instance, name, sizeof(name));
    if (code == NVML_SUCCESS)
        code = read_memory(g, instance, &m);
    if (code != NVML_SUCCESS)
        return code;
    if (!device_id_is_valid(uuid))
        return NVML_NOT_SUPPORTED;
    const struct device_stat memory = {"Memory state", "MiB", "Used and total memory",
                                       (int64_t)(m.used >> 20), (int64_t)(m.total >> 20)};
    struct host_device *d = scan_new_device(g->scan, "nvidia", "gpu", *name ? name : "N/A", uuid);
    d->id_variable = DEVICE_NVIDIA_VARIABLE;
    scan_set_number(g->scan, d, "memory", memory.total, "MiB");
    add_attributes(g, d);
    add_locality(g, d);
    add_files(g, d, instance);
    if (instance == g->handle)
        add_stats(g, d, memory);
    else
        scan_set_stats(g->scan, d, &memory, 1);
    if (has_memory_errors(g))
        d->problem = "the GPU has uncorrected memory errors and needs a reset";
    scan_offer(g->scan, d);
    return NVML_SUCCESS;
}

static int add_mig_instances(const struct gpu *g)
{
    const int64_t n = query_number(g->api->mig_count, g->handle);
    int code = n >= 0 && g->api->mig_device ? NVML_SUCCESS : NVML_NOT_SUPPORTED;
    for (int64_t i = 0; code == NVML_SUCCESS && i < n; i++) {
        struct nvml_device *instance;
        code = g->api->mig_device(g->handle, (unsigned)i, &instance);
        if (code == NVML_SUCCESS)
            code = add_instance(g, instance);
        else if (code == NVML_NOT_FOUND || code == NVML_INVALID_ARGUMENT)
            code = NVML_SUCCESS; /* The slot is empty. */
    }
    return code;
}

static int add_gpu(struct scan *s, const struct nvml *api, unsigned index)
{
    struct gpu g = {s, api};
    unsigned uses_mig = 0, pending;
    int code = api->device(index, &g.handle);
    if (code == NVML_SUCCESS)
        code = api->minor_number(g.handle, &g.minor_number);
    if (code != NVML_SUCCESS)
        return code;
    code = api->mig_mode ? api->mig_mode(g.handle, &uses_mig, &pending) : NVML_NOT_SUPPORTED;
    if (code != NVML_SUCCESS && code != NVML_NOT_SUPPORTED)
        return code;
    return code == NVML_SUCCESS && uses_mig ? add_mig_instances(&g) : add_instance(&g, g.handle);
}

/* A failed GPU no longer reveals its UUID, so it is recognized by its absence. */
static void keep_failed(struct scan *s, struct objs previous, const char *problem)
{
    scan_warn(s, problem);
    OBJS_FOR (const struct host_device, old, previous) {
        struct host_device *d = scan_need(model_copy(&host_device_schema, s->arena, old));
        d->problem = problem;
        d->stats = val_null();
        scan_offer(s, d);
    }
}

void scan_nvidia(struct scan *s, const char *library, struct objs previous)
{
    struct err err = {0};
    const struct nvml *api = nvml_load(library, &err);
    if (!api) {
        scan_warn(s, scan_format(s, "cannot load NVML: %s", err.text));
        return;
    }
    unsigned n = 0;
    int failure = api->count(&n);
    for (unsigned i = 0; i < n; i++) {
        const int code = add_gpu(s, api, i);
        failure = code == NVML_SUCCESS ? failure : code;
    }
    if (n && access(scan_format(s, "%s" NVIDIA_UVM, s->root), F_OK) < 0)
        scan_warn(s, NVIDIA_UVM " is missing, so tasks that start now cannot use CUDA; install "
                                "nvidia-modprobe, or load the module nvidia_uvm");
    if (failure != NVML_SUCCESS)
        keep_failed(s, previous, scan_format(s, "NVML reports: %s", api->error_text(failure)));
}

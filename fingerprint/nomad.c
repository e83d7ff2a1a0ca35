// SPDX-License-Identifier: Apache-2.0
#include "fingerprint/util.h"
#include "model/volume.h"

static int run(const struct fingerprint_input *in, struct arena *a, struct node *n, struct err *err)
{
    if (!isempty(in->http_addr) &&
        (fp_set(a, n, "nomad.advertise.address", "%s", in->http_addr) < 0 ||
         fp_set(a, n, "unique.advertise.address", "%s", in->http_addr) < 0))
        return -1;
    if (fp_set(a, n, "nomad.revision", "%s", "") < 0 ||
        (!isempty(in->release) && fp_set(a, n, "nomad.release", "%s", in->release) < 0))
        return -1;
    if (fp_set(a, n, VOLUME_CHECKS_MOVES_ATTRIBUTE, "true") < 0)
        return -1;
    if (fp_set(a, n, "nomad.service_discovery", "true") < 0) /* Nomad's servers place by it */
        return -1;
    return fp_set(a, n, "nomad.version", "%s", isempty(in->version) ? "unknown" : in->version);
}

const struct fingerprinter fingerprint_nomad = {"nomad", run};

// SPDX-License-Identifier: Apache-2.0
/* Defines the routes for volumes and volume claims. */
#include "http/endpoints.h"

const struct http_route http_volume_routes[] = {
    {HTTP_GET, "/v1/volumes", "HostVolume.List", .when = "type=host",
     .params = "node_id=NodeID node_pool=NodePool", .show = "Volumes"},
    {HTTP_GET, "/v1/volumes", "CSIVolume.List", .when = "type=csi",
     .params = "plugin_id=PluginID node_id=NodeID", .show = "Volumes"},
    {HTTP_GET, "/v1/volumes", "CSIVolume.List", .show = "Volumes"},
    {HTTP_WRITE, "/v1/volume/host/create", "HostVolume.Create", .flags = ROUTE_BODY},
    {HTTP_WRITE, "/v1/volume/host/register", "HostVolume.Register", .flags = ROUTE_BODY},
    {HTTP_GET, "/v1/volume/host/*", "HostVolume.Get", .id = "ID", .show = "Volume",
     .missing = "volume not found", .flags = ROUTE_ANY_ID},
    {HTTP_DELETE, "/v1/volume/host/*", "HostVolume.Delete", .id = "VolumeID",
     .params = "force=Force"},
    {HTTP_DELETE, "/v1/volume/host/*/delete", "HostVolume.Delete", .id = "VolumeID",
     .params = "force=Force"},
    {HTTP_GET, "/v1/volume/host/*/usage", "HostVolume.Usage", .id = "ID"},
    {HTTP_WRITE, "/v1/volume/host/*/snapshot", "HostVolume.Snapshot", .id = "VolumeID",
     .params = "name=Name"},
    {HTTP_DELETE, "/v1/volume/host/*/snapshot", "HostVolume.SnapshotDelete", .id = "VolumeID",
     .params = "name=Name"},
    {HTTP_WRITE, "/v1/volume/host/*/restore", "HostVolume.Restore", .id = "VolumeID",
     .params = "name=Name"},
    {HTTP_GET, "/v1/client/volume/*/snapshot", "ClientHostVolume.Data", .id = "ID",
     .params = "offset=Offset node_id=NodeID snapshot=Snapshot", .flags = ROUTE_PLAIN},
    {HTTP_GET, "/v1/volumes/claims", "TaskGroupHostVolumeClaim.List",
     .params = "job_id=JobID task_group=TaskGroup volume_name=VolumeName", .show = "Claims"},
    {HTTP_DELETE, "/v1/volumes/claim/*", "TaskGroupHostVolumeClaim.Delete", .id = "ClaimID",
     .flags = ROUTE_NO_ANSWER},
    {0},
};

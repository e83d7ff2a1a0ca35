// SPDX-License-Identifier: Apache-2.0
/* These messages were encoded by `protoc --encode` from the csi.proto of the specification 1.12, so
 * they do not depend on our declarations. `xxd -r -p | protoc --decode_raw` shows their fields.
 * The JSON is written with single quotes. */
#pragma once
#include "model/csi_call.h"

static const char full_request[] =
    "{'VolumeID': 'vol', 'Name': 'name', 'NodeID': 'node', 'SnapshotID': 'snap', "
    "'StagingPath': '/s', 'TargetPath': '/t', 'Capabilities': [{'AttachmentMode': "
    "'file-system', 'AccessMode': 'single-node-writer'}, {'AttachmentMode': 'block-device', "
    "'AccessMode': 'multi-node-multi-writer'}], 'MountOptions': {'FSType': 'xfs', "
    "'MountFlags': ['ro', 'sync']}, 'ReadOnly': true, 'CapacityMin': 1, 'CapacityMax': "
    "8589934592, 'Topologies': {'Required': [{'Segments': {'z': 'a'}}], 'Preferred': "
    "[{'Segments': {'z': 'b'}}]}, 'Secrets': {'s': 'a=b'}, 'Parameters': {'p': '1', 'q': ''},"
    " 'Context': {'c': '2'}, 'PublishContext': {'d': '3'}, 'MaxEntries': 7, 'StartingToken': "
    "'next'}";

/* Each method sends this part of full_request. The other methods send an empty message. */
static const char *const request_samples[CSI_METHODS] = {
    [CSI_CREATE_VOLUME] =
        "0a046e616d65120808011080808080201a15120f0a037866731202726f120473796e631a0208011a060a001a"
        "02080522060a017012013122050a017112002a080a01731203613d6232080a060a04736e61703a140a080a06"
        "0a017a12016112080a060a017a120162",
    [CSI_DELETE_VOLUME] = "0a03766f6c12080a01731203613d62",
    [CSI_VALIDATE_CAPABILITIES] =
        "0a03766f6c12060a01631201321a15120f0a037866731202726f120473796e631a0208011a060a001a020805"
        "22060a017012013122050a017112002a080a01731203613d62",
    [CSI_LIST_VOLUMES] = "080712046e657874",
    [CSI_CONTROLLER_EXPAND] =
        "0a03766f6c120808011080808080201a080a01731203613d622215120f0a037866731202726f120473796e63"
        "1a020801",
    [CSI_CREATE_SNAPSHOT] =
        "0a03766f6c12046e616d651a080a01731203613d6222060a017012013122050a01711200",
    [CSI_DELETE_SNAPSHOT] = "0a04736e617012080a01731203613d62",
    [CSI_LIST_SNAPSHOTS] = "080712046e6578741a03766f6c2204736e61702a080a01731203613d62",
    [CSI_CONTROLLER_PUBLISH] =
        "0a03766f6c12046e6f64651a15120f0a037866731202726f120473796e631a02080120012a080a0173120361"
        "3d6232060a0163120132",
    [CSI_CONTROLLER_UNPUBLISH] = "0a03766f6c12046e6f64651a080a01731203613d62",
    [CSI_NODE_STAGE] =
        "0a03766f6c12060a01641201331a022f732215120f0a037866731202726f120473796e631a0208012a080a01"
        "731203613d6232060a0163120132",
    [CSI_NODE_UNSTAGE] = "0a03766f6c12022f73",
    [CSI_NODE_PUBLISH] =
        "0a03766f6c12060a01641201331a022f7322022f742a15120f0a037866731202726f120473796e631a020801"
        "30013a080a01731203613d6242060a0163120132",
    [CSI_NODE_UNPUBLISH] = "0a03766f6c12022f74",
    [CSI_NODE_EXPAND] =
        "0a03766f6c12022f741a08080110808080802022022f732a15120f0a037866731202726f120473796e631a02"
        "080132080a01731203613d62",
};

/* This request creates a clone of the volume "old". */
static const char clone_sample[] = "320712050a036f6c64";

static const struct response_sample {
    enum csi_method method;
    const char *hex, *json;
} response_samples[] = {
    {CSI_PROBE, "", "{'Instance': {'Healthy': true}}"},
    {CSI_PROBE, "0a00", "{'Instance': {}}"},
    {CSI_PROBE, "0a020801", "{'Instance': {'Healthy': true}}"},
    {CSI_GET_PLUGIN_INFO, "0a036e66731203312e301a060a0161120162",
     "{'Instance': {'Provider': 'nfs', 'ProviderVersion': '1.0'}}"},
    {CSI_GET_PLUGIN_CAPABILITIES, "0a040a0208010a0412020802",
     "{'Instance': {'RequiresControllerPlugin': true}, 'ExpandsOnlyOffline': true}"},
    {CSI_GET_PLUGIN_CAPABILITIES, "0a040a0208020a040a020803",
     "{'Instance': {'RequiresTopologies': true}}"},
    {CSI_CONTROLLER_GET_CAPABILITIES, "", "{'Instance': {'ControllerInfo': {}}}"},
    {CSI_CONTROLLER_GET_CAPABILITIES,
     "0a040a0208010a040a0208040a040a0208070a040a02080a0a020a000a040a02080d0a0d0a0b08ffffffffff"
     "ffffffff01",
     "{'Instance': {'ControllerInfo': {'SupportsCreateDelete': true, 'SupportsGetCapacity': "
     "true, 'SupportsClone': true, 'SupportsListVolumesAttachedNodes': true}}}"},
    {CSI_CONTROLLER_GET_CAPABILITIES, "0a040a0208020a040a0208050a040a0208080a040a02080b",
     "{'Instance': {'ControllerInfo': {'SupportsAttachDetach': true, "
     "'SupportsCreateDeleteSnapshot': true, 'SupportsReadOnlyAttach': true, "
     "'SupportsCondition': true}}}"},
    {CSI_CONTROLLER_GET_CAPABILITIES, "0a040a0208030a040a0208060a040a0208090a040a02080c",
     "{'Instance': {'ControllerInfo': {'SupportsListVolumes': true, 'SupportsListSnapshots': "
     "true, 'SupportsExpand': true, 'SupportsGet': true}}}"},
    {CSI_NODE_GET_CAPABILITIES, "", "{'Instance': {'NodeInfo': {}}}"},
    {CSI_NODE_GET_CAPABILITIES, "0a040a0208010a040a0208020a040a020805",
     "{'Instance': {'NodeInfo': {'RequiresNodeStageVolume': true, 'SupportsStats': true}}}"},
    {CSI_NODE_GET_CAPABILITIES, "0a040a0208030a040a020802",
     "{'Instance': {'NodeInfo': {'SupportsExpand': true, 'SupportsStats': true}}}"},
    {CSI_NODE_GET_INFO, "0a046e6f6465",
     "{'Instance': {'NodeInfo': {'ID': 'node', 'MaxVolumes': 9223372036854775807}}}"},
    {CSI_NODE_GET_INFO, "0a046e6f646510101a080a060a017a120161",
     "{'Instance': {'NodeInfo': {'ID': 'node', 'MaxVolumes': 16, 'AccessibleTopology': "
     "{'Segments': {'z': 'a'}}}}}"},
    {CSI_CREATE_VOLUME,
     "0a270880808080201203766f6c1a060a016312013222080a060a04736e61702a080a060a017a120161",
     "{'Volumes': [{'ExternalID': 'vol', 'CapacityBytes': 8589934592, 'VolumeContext': {'c': "
     "'2'}, 'SnapshotID': 'snap', 'Topologies': [{'Segments': {'z': 'a'}}]}]}"},
    {CSI_VALIDATE_CAPABILITIES, "12026e6f", "{'Message': 'no'}"},
    {CSI_VALIDATE_CAPABILITIES,
     "0a4d0a060a01631201321215120f0a037866731202726f120473796e631a02080112060a001a02080512041a"
     "02080212041a02080312041a02080412041a02080612041a02080712041a0208081200",
     "{'Confirmed': true, 'Capabilities': [{'AttachmentMode': 'file-system', 'AccessMode': "
     "'single-node-writer'}, {'AttachmentMode': 'block-device', 'AccessMode': "
     "'multi-node-multi-writer'}, {'AccessMode': 'single-node-reader-only'}, {'AccessMode': "
     "'multi-node-reader-only'}, {'AccessMode': 'multi-node-single-writer'}, {'AccessMode': "
     "'single-node-single-writer'}, {'AccessMode': 'single-node-multi-writer'}, {}, {}]}"},
    {CSI_LIST_VOLUMES,
     "0a210a0e1203766f6c220712050a036f6c64120f0a01610a01621207080112036261640a070a0512036f6c64"
     "120132",
     "{'Volumes': [{'ExternalID': 'vol', 'CloneID': 'old', 'PublishedExternalNodeIDs': ['a', "
     "'b'], 'IsAbnormal': true, 'Status': 'bad'}, {'ExternalID': 'old'}], 'NextToken': '2'}"},
    {CSI_CONTROLLER_EXPAND, "08091001", "{'CapacityBytes': 9, 'NodeExpansionRequired': true}"},
    {CSI_CREATE_SNAPSHOT, "0a1908051204736e61701a03766f6c22080880e2cfaa0610092801",
     "{'Snapshots': [{'ID': 'snap', 'ExternalSourceVolumeID': 'vol', 'SizeBytes': 5, "
     "'CreateTime': 1700000000, 'IsReady': true}]}"},
    {CSI_LIST_SNAPSHOTS, "0a050a031201610a050a03120162120132",
     "{'Snapshots': [{'ID': 'a'}, {'ID': 'b'}], 'NextToken': '2'}"},
    {CSI_CONTROLLER_PUBLISH, "0a060a0164120133", "{'PublishContext': {'d': '3'}}"},
    {CSI_NODE_EXPAND, "0809", "{}"},
};

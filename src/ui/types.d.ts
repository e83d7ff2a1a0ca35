// SPDX-License-Identifier: Apache-2.0
// Type declarations for the API objects and libraries that the UI uses.
type List<T> = T[] | null;
type Dict<T> = Record<string, T> | null;
type Tone = "good" | "busy" | "warn" | "bad" | "idle";
interface VNode {
  nodeName: unknown;
}
type View = VNode | string | number | boolean | null | undefined | View[];

interface Named {
  ID: string;
  Namespace: string;
}
interface Runs {
  Succeeded: number;
  Failed: number;
  Skipped: number;
  Missed: number;
  LastSuccess: string | null;
  LastFailure: string | null;
}
interface Summary {
  Runs?: Runs;
  Outcome?: string;
}
interface JobStub extends Named {
  Type: string;
  ParentID: string;
  Status: string;
  SubmitTime: number;
  JobSummary: Summary;
}
type Health = "failing" | "degraded" | "progressing" | "healthy" | "inactive" | "unknown";
interface Cause {
  Kind: string;
  Status: string;
  Past?: boolean;
  Health: Health;
  Summary: string;
  Evidence?: List<string>;
  Advice?: string;
  Command?: string;
  Task?: string;
  AllocID?: string;
  AllocIDs?: List<string>;
  NodeID?: string;
  NodeName?: string;
  Time?: string | null;
  HasLogs?: boolean;
}
interface Diagnosis extends Named {
  Name?: string;
  Type?: string;
  SubmitTime?: number;
  Health: Health;
  Status: string;
  Summary: string;
  Desired?: number;
  Healthy?: number;
  Starting?: number;
  Failing?: number;
  Allocations?: number;
  ReservedCPU?: number;
  ReservedMemoryMB?: number;
  CanPromote?: boolean;
  RevertVersion?: number | null;
  NextLaunch?: string | null;
  Runs?: Runs | null;
  Causes?: List<Cause>;
}
interface JobHistory {
  Versions: Job[];
  Diffs: List<Diff>;
}
interface Task {
  Name: string;
  Driver: string;
  Resources: { CPU: number; Cores: number; MemoryMB: number };
}
interface VolumeRequest {
  Type: string;
  Source: string;
  PerAlloc: boolean;
}
interface Job extends Named {
  ParentID: string;
  Type: string;
  Status: string;
  StatusDescription: string;
  Stop: boolean;
  Stable: boolean;
  Dispatched: boolean;
  CreateIndex: number;
  Version: number;
  SubmitTime: number;
  JobModifyIndex: number;
  Datacenters: string[];
  NodePool: string;
  VersionTag: { Name: string } | null;
  TaskGroups: { Name: string; Count: number; Tasks: Task[]; Volumes?: Dict<VolumeRequest> }[];
  Periodic: { Spec: string; Specs: List<string>; TimeZone: string } | null;
  ParameterizedJob: {
    Payload: string;
    MetaRequired: List<string>;
    MetaOptional: List<string>;
  } | null;
}
interface Submission {
  Source: string;
  Format: string;
  Variables: string;
  VariableFlags: Dict<string>;
}
interface Diff {
  Type: string;
  Name?: string;
  Old?: string;
  New?: string;
  Fields?: List<Diff>;
  Objects?: List<Diff>;
  TaskGroups?: List<Diff>;
  Tasks?: List<Diff>;
  Updates?: Dict<number>;
}
interface Plan {
  Diff: Diff;
  FailedTGAllocs: Dict<Metric>;
  Warnings: string;
  JobModifyIndex: number;
}
interface TaskEvent {
  Type: string;
  Time: number;
  DisplayMessage: string;
}
interface TaskState {
  State: string;
  Failed: boolean;
  End?: string;
  Restarts: number;
  Paused: string;
  Events: List<TaskEvent>;
}
interface Capacity {
  Cpu: { CpuShares: number };
  Memory: { MemoryMB: number };
}
interface DeviceName {
  Vendor: string;
  Type: string;
  Name: string;
}
interface DeviceGroup extends DeviceName {
  Instances: List<{ ID: string; Healthy: boolean; HealthDescription: string }>;
}
interface Alloc extends Named {
  Name: string;
  JobID: string;
  JobVersion: number;
  TaskGroup: string;
  NodeID: string;
  NodeName: string;
  ClientStatus: string;
  ClientDescription: string;
  /** Only the entries of lists have these two. */
  End?: string;
  JobType?: string;
  DesiredStatus: string;
  NextAllocation: string;
  CreateIndex: number;
  CreateTime: number;
  ModifyIndex: number;
  ModifyTime: number;
  Job?: Job | null;
  TaskStates: Dict<TaskState>;
  DeploymentStatus: { Healthy: boolean | null; Canary: boolean; Recovered?: boolean } | null;
  DesiredTransition: { Migrate: boolean | null } | null;
  AllocatedResources: {
    Tasks: Dict<Capacity & { Devices?: List<DeviceName & { DeviceIDs: List<string> }> }>;
    Shared: { Ports: List<{ Label: string; HostIP: string; Value: number }> };
  } | null;
}
/** CPU is in MHz, and Memory is in bytes. */
interface Amount {
  CPU: number;
  Memory: number;
}
interface Sample extends Amount {
  Timestamp: number;
}
interface HostStats {
  Timestamp: number;
  CPUTicksConsumed: number;
  Memory: { Total: number; Used: number };
  History?: List<Sample>;
}
interface CheckResult {
  Check: string;
  Service: string;
  Task?: string;
  Status: string;
  StatusCode?: number;
  Output: string;
  Timestamp: number;
}
interface TaskUsage {
  Timestamp: number;
  History?: List<Sample>;
  ResourceUsage: { CpuStats: { TotalTicks: number }; MemoryStats: { RSS: number; Usage: number } };
}
interface Metric {
  NodesEvaluated: number;
  CoalescedFailures: number;
  NodesAvailable: Dict<number>;
  ConstraintFiltered: Dict<number>;
  DimensionExhausted: Dict<number>;
  VolumesMissing?: Dict<number>;
  QuotaExhausted: List<string>;
}
interface Evaluation extends Named {
  JobID: string;
  Status: string;
  StatusDescription: string;
  TriggeredBy: string;
  CreateTime: number;
  ModifyIndex: number;
  FailedTGAllocs: Dict<Metric>;
}
interface Deployment extends Named {
  JobID: string;
  JobVersion: number;
  Status: string;
  StatusDescription: string;
  CreateIndex: number;
  TaskGroups: Dict<{
    DesiredTotal: number;
    DesiredCanaries: number;
    Promoted: boolean;
    PlacedAllocs: number;
    HealthyAllocs: number;
    UnhealthyAllocs: number;
  }>;
}
interface Move {
  ID: string;
  Namespace: string;
  Cause: string;
  Instances: List<{ JobID: string; Name: string; AllocID: string; Idle: boolean }>;
  Volumes: List<{ ID: string; Name: string }>;
  SourceNodeID: string;
  SourceNodeName: string;
  TargetNodeID: string;
  TargetNodeName: string;
  Step: string;
  StepTime: string;
  Wait: string;
  Reason: string;
}
interface Transfer {
  ID: string;
  BytesSent: number;
  BytesTotal: number;
  BytesPerSecond: number;
  UpdatedAt?: string;
  Stalled?: boolean;
}
interface Machine {
  ID: string;
  Name: string;
  Datacenter: string;
  NodePool: string;
  Status: string;
  SchedulingEligibility: string;
  Drain: boolean;
  Rack?: string;
  NodeResources: (Capacity & { Devices?: List<DeviceGroup> }) | null;
  ReservedResources: Capacity | null;
  HostVolumes?: Dict<{ Path: string; ReadOnly: boolean; ID?: string }>;
  CSIControllerPlugins?: Dict<CsiInstance>;
  CSINodePlugins?: Dict<CsiInstance>;
  Drivers?: Dict<{ Detected: boolean; Healthy: boolean }>;
  Attributes?: Dict<string>;
  Meta?: Dict<string>;
  DrainStrategy?: { StartedAt: string; ForceDeadline: string | null } | null;
  Events?: List<{ Timestamp: string; Message: string }>;
}
interface Service extends Named {
  ServiceName: string;
  NodeID: string;
  JobID: string;
  AllocID: string;
  Address: string;
  Port: number;
  Status?: string;
  Tags: List<string>;
}
interface Variable {
  Path: string;
  Namespace: string;
  ModifyIndex: number;
  ModifyTime: number;
  Items?: Dict<string>;
}
interface Volume extends Named {
  Name: string;
  NodeID: string;
  State: string;
  PluginID: string;
  CapacityBytes: number;
  HostPath?: string;
  Allocations?: List<Alloc>;
}
interface Topology {
  Segments: Dict<string>;
}
interface CsiClaim {
  AllocID: string;
  NodeID: string;
  JobID: string;
  ReadOnly: boolean;
  Step: string;
  StepTime: number;
  Status: string;
}
interface CsiVolume extends Named {
  Name: string;
  ExternalID: string;
  PluginID: string;
  Schedulable: boolean;
  Topologies: List<Topology>;
  CurrentReaders?: number;
  CurrentWriters?: number;
  Capacity?: number;
  NodeExpansionBytes?: number;
  OnNodeLoss?: string;
  Deleting?: boolean;
  RequestedCapabilities?: List<{ AccessMode: string; AttachmentMode: string }>;
  Claims?: List<CsiClaim>;
  Allocations?: List<Alloc>;
}
interface CsiInstance {
  AllocID: string;
  Healthy: boolean;
  HealthDescription: string;
  NodeInfo?: { AccessibleTopology: Topology | null };
}
interface CsiPlugin {
  ID: string;
  Provider: string;
  ControllerRequired: boolean;
  ControllersHealthy: number;
  ControllersExpected: number;
  NodesHealthy: number;
  NodesExpected: number;
  Version?: string;
  Controllers?: Dict<CsiInstance>;
  Nodes?: Dict<CsiInstance>;
  Allocations?: List<Alloc>;
}
interface Member {
  Name: string;
  Addr: string;
  Status: string;
  Tags: Record<string, string>;
}
interface FileInfo {
  Name: string;
  IsDir: boolean;
  Size: number;
  ModTime: string;
}
interface Policy {
  ModifyIndex: number;
  Name: string;
  Description: string;
  Rules?: string;
  JobACL?: { Namespace: string; JobID: string; Group: string; Task: string } | null;
}
interface Role {
  ModifyIndex: number;
  ID: string;
  Name: string;
  Description: string;
  Policies: List<{ Name: string }>;
}
interface Token {
  ModifyIndex: number;
  AccessorID: string;
  Global: boolean;
  CreateTime: string;
  Roles: List<{ ID: string; Name: string }>;
  Name: string;
  SecretID: string;
  Type: string;
  Policies: List<string>;
  ExpirationTime: string | null;
}
interface EditorMode {
  electricInput?: RegExp;
  copyState(state: { marker?: string }): object;
  token(
    stream: { match(pattern: RegExp): string[] | null },
    state: { marker?: string },
  ): string | null;
}
interface StreamEvent {
  Topic: string;
  Payload: { Allocation?: Alloc; JobVersion?: number };
}

declare module "preact" {
  export abstract class Component<P, S> {
    constructor(props: P);
    props: P;
    state: S;
    base: HTMLElement;
    setState(state: Partial<S>): void;
  }
  export function h<P>(
    kind: new (props: P) => unknown,
    props: NoInfer<P> & { key?: string },
  ): VNode;
  export function h(
    tag: string,
    attributes?: Record<string, unknown> | null,
    ...children: View[]
  ): VNode;
  export function render(view: View, parent: Element, replace?: Element): Element;
}
declare module "codemirror/lib/codemirror.js" {
  interface Editor {
    on(what: "change", listener: () => void): void;
    save(): void;
    toTextArea(): void;
    getScrollerElement(): HTMLElement;
  }
  const CodeMirror: {
    fromTextArea(area: HTMLTextAreaElement, options: object): Editor;
    simpleMode(config: object, states: object): EditorMode;
    defineMode(name: string, create: (config: object) => EditorMode): void;
  };
  export default CodeMirror;
}
declare module "codemirror/addon/edit/matchbrackets.js" {}
declare module "codemirror/addon/mode/simple.js" {}
declare module "d3-shape/src/index.js" {
  export function line(): (points: number[][]) => string | null;
}
declare module "xterm" {
  export class Terminal {
    constructor(options: { cols: number; rows: number; fontSize: number; fontFamily: string });
    open(parent: Element): void;
    onData(listener: (text: string) => void): void; // since xterm 4
    on(what: "data", listener: (text: string) => void): void; // until xterm 3
    write(text: string): void;
    focus(): void;
    dispose(): void;
  }
}
declare module "xterm-addon-canvas" {
  export class CanvasAddon {
    activate(terminal: object): void;
  }
}

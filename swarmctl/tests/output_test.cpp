// What lists and summaries look like, byte for byte, and the same objects as JSON.
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/message_differencer.h>

#include <cstdlib>

#include "base/long_lists.h"
#include "fake_manager.h"
#include "objects.h"
#include "pki/certificate.h"
#include "pki/root_ca.h"
#include "swarmd/v1/task_lists.pb.h"
#include "swarmkit/v1/ca.pb.h"

namespace swarm::ctl {
namespace {

using OutputTest = CommandTest;
using google::protobuf::util::MessageDifferencer;

constexpr const char* kService = R"(
  id: "bmf2mbxd9jrek4vk4t1flww0h"
  spec {
    annotations { name: "h5-b" labels { key: "x" value: "y" } }
    task {
      container {
        image: "busybox" command: "sh -c" args: "date" args: "x"
        env: "A=B" env: "C=D" env: "E=F"
        mounts { type: BIND source: "/a" target: "/b" }
        secrets { secret_id: "2o8y258bxhvotwhw5adw3a7cu" secret_name: "h5-s1" file { name: "tgt" } }
        configs { config_id: "r98joq9x19wlo8bs1e9d8u74a" config_name: "h5-c1" file { name: "cf" } }
      }
      placement { constraints: "node.role==manager" }
      resources {
        reservations {
          memory_bytes: 33554432
          generic { discrete_resource_spec { kind: "gpu" value: 1 } }
        }
        limits { nano_cpus: 500000000 memory_bytes: 67108864 }
      }
      networks { target: "v21wxc2evd08t93cn92rp1uca" }
      log_driver {
        name: "json-file"
        options { key: "max-size" value: "1m" }
        options { key: "foo" value: "" }
      }
    }
    replicated { replicas: 2 }
  }
  update_status { state: UPDATING started_at { seconds: 10000 } message: "update in progress" }
  endpoint { ports { name: "http" target_port: 80 published_port: 8080 } }
)";

TEST_F(OutputTest, SummarisesAService) {
  pb::GetServiceResponse response;
  *response.mutable_service() = Make<pb::Service>(kService);
  Answer("GetService", response);
  Answer("ListTasks", pb::ListTasksResponse());
  EXPECT_EQ(Run({"service", "inspect", "h5-b"}).out,
            R"(ID                             : bmf2mbxd9jrek4vk4t1flww0h
Name                           : h5-b
Labels                         
  x                            : y
Replicas                       : 0/2
Update Status                  
 State                         : UPDATING
 Started                       : now
 Message                       : update in progress
Template                       
 Container                     
  Image                        : busybox
  Command                      : "sh -c"
  Args                         : [date, x]
  Env                          : [A=B, C=D, E=F]
  Constraints                  : node.role==manager
  Resources                    
    Reservations:              
      Memory                   : 32 MiB
      Generic Resources        
        gpu                    : 1
    Limits:                    
      CPU                      : 0.5
      Memory                   : 64 MiB
  Networks: v21wxc2evd08t93cn92rp1uca
Ports:
    - Name             = http
      Protocol         = TCP
      Port             = 80
      SwarmPort        = 8080
  Mounts:
    - target = /b
      source = /a
      readonly = false
      type = bind
  Secrets:
    [FILE] h5-s1@2o8y258bxhvotwhw5adw3a7cu:tgt
  Configs:
    [FILE] h5-c1@r98joq9x19wlo8bs1e9d8u74a:cf
  LogDriver         : json-file
    foo             
    max-size        : 1m
)");
}

TEST_F(OutputTest, TellsAServiceAsJson) {
  pb::GetServiceResponse response;
  *response.mutable_service() = Make<pb::Service>(kService);
  Answer("GetService", response);
  const std::string json = Run({"service", "inspect", "h5-b", "--format", "json"}).out;
  // Nothing is lost, and names are those of the protocol.
  pb::Service read;
  ASSERT_TRUE(google::protobuf::util::JsonStringToMessage(json, &read).ok()) << json;
  EXPECT_TRUE(MessageDifferencer::Equals(read, response.service()));
  EXPECT_NE(json.find("\"update_status\": {\n"), std::string::npos) << json;
  EXPECT_NE(json.find("\"nano_cpus\": \"500000000\""), std::string::npos) << json;
  EXPECT_LT(json.find("\"foo\""), json.find("\"max-size\"")) << "map entries are not in order";
  EXPECT_EQ(Run({"service", "inspect", "h5-b", "--format", "xml"}).exit_code, 255);
}

TEST_F(OutputTest, JobsShowHowManyTasksHaveCompleted) {
  const char* job = R"(id: "j" spec { annotations { name: "import" }
                         replicated_job { total_completions: 5 max_concurrent: 2 } }
                       job_status { job_iteration { index: 1 } })";
  const char* tasks = R"(
    tasks { service_id: "j" status { state: COMPLETE } desired_state: COMPLETE job_iteration {} }
    tasks { service_id: "j" status { state: COMPLETE } desired_state: COMPLETE
            job_iteration { index: 1 } }
    tasks { service_id: "j" status { state: RUNNING } desired_state: COMPLETE
            job_iteration { index: 1 } }
    tasks { service_id: "each" status { state: RUNNING } desired_state: COMPLETE job_iteration {}
            meta { created_at { seconds: 1 } } }
    tasks { service_id: "each" status { state: FAILED } desired_state: SHUTDOWN job_iteration {} }
    tasks { service_id: "gone" status { state: RUNNING } })";
  Answer("ListServices",
         Make<pb::ListServicesResponse>("services { " + std::string(job) +
                                        R"( } services { id: "each" spec { global_job {} } })"));
  Answer("ListNodes", pb::ListNodesResponse());
  Answer("ListTasks", Make<pb::ListTasksResponse>(tasks));
  EXPECT_EQ(Run({"service", "ls"}).out,
            "ID    Name    Image  Replicas\n--    ----    -----  --------\n"
            "each                 0/1 completed\nj     import         1/5 completed\n");
  Answer("GetService", Make<pb::GetServiceResponse>("service { " + std::string(job) + " }"));
  const std::string summary = Run({"service", "inspect", "j"}).out;
  for (const char* line : {": 1/5 completed\n", " Run", ": 2\n", " At Once"}) {
    EXPECT_NE(summary.find(line), std::string::npos) << line << " is missing in\n" << summary;
  }
}

TEST_F(OutputTest, JsonIsValidWhateverAnEngineSays) {
  pb::GetTaskResponse response;
  response.mutable_task()->set_id("t1");
  response.mutable_task()->mutable_status()->set_err("write /data/caf\xe9: no space left");
  Answer("GetTask", response);
  const std::string json = Run({"task", "inspect", "t1", "--format", "json"}).out;
  EXPECT_NE(json.find("write /data/caf\xef\xbf\xbd: no space left"), std::string::npos) << json;
}

TEST_F(OutputTest, ListsAsJsonArrays) {
  Answer("ListClusters", pb::ListClustersResponse());
  EXPECT_EQ(Run({"cluster", "ls", "--format=json"}).out, "[]\n");
  Answer("ListSecrets", Make<pb::ListSecretsResponse>(R"(
    secrets { id: "a" spec { annotations { name: "x" } } }
    secrets { id: "b" })"));
  EXPECT_EQ(Run({"secret", "ls", "--format=json"}).out, R"([
{
 "id": "a",
 "spec": {
  "annotations": {
   "name": "x",
   "labels": {},
   "indices": []
  },
  "data": ""
 },
 "internal": false
},
{
 "id": "b",
 "internal": false
}
]
)");
  EXPECT_TRUE(Run({"secret", "ls", "-q", "--format=json"})
                  .err.starts_with("Error: --quiet and --format json cannot be used together\n"));
}

TEST_F(OutputTest, SummarisesANode) {
  Answer("GetNode", Make<pb::GetNodeResponse>(R"(node {
    id: "p59740700gshbgul5aihmvle2"
    spec { annotations { labels { key: "b" value: "2" } labels { key: "a" value: "1" } } }
    status { state: READY addr: "127.0.0.1" }
    manager_status { addr: "127.0.0.1:4242" leader: true reachability: REACHABLE }
    description {
      hostname: "node-1"
      platform { os: "linux" architecture: "x86_64" }
      resources {
        nano_cpus: 2900000000 memory_bytes: 25769803776
        generic { named_resource_spec { kind: "gpu" value: "u1" } }
      }
      engine {
        engine_version: "20.10"
        labels { key: "k" value: "v" }
        plugins { type: "Network" name: "host" }
        plugins { type: "Network" name: "bridge" }
      }
    }
  })"));
  Answer("ListTasks", pb::ListTasksResponse());
  EXPECT_EQ(Run({"node", "inspect", "node-1"}).out,
            R"(ID                          : p59740700gshbgul5aihmvle2
Hostname                    : node-1
Node Labels                 : a=1 b=2
Status:                     
  State                     : READY
  Availability              : ACTIVE
  Address                   : 127.0.0.1
Manager status:             
  Address                   : 127.0.0.1:4242
  Raft status               : REACHABLE
  Leader                    : yes
Platform:                   
  Operating System          : linux
  Architecture              : x86_64
Resources:                  
  CPUs                      : 2
  Memory                    : 24 GiB
  Generic Resources:        
    gpu                     : u1
Plugins:                    
  Network                   : [bridge host]
Engine Version              : 20.10
Engine Labels               : k=v
)");
}

TEST_F(OutputTest, SummarisesACluster) {
  Answer("GetCluster", Make<pb::GetClusterResponse>(R"(cluster {
    id: "ks55r0ep3rynyfcsocbz7xou3"
    spec {
      annotations { name: "default" }
      orchestration { task_history_retention_limit: 5 }
      dispatcher { heartbeat_period { seconds: 5 } }
      ca_config { node_cert_expiry { seconds: 7776000 } external_cas { url: "https://x" } }
      task_defaults { log_driver { name: "journald"
        options { key: "a" value: "b" } options { key: "c" } } }
    }
    root_ca { join_tokens { worker: "SWMTKN-1-w" manager: "SWMTKN-1-m" } }
  })"));
  EXPECT_EQ(Run({"cluster", "inspect", "default"}).out,
            R"(ID          : ks55r0ep3rynyfcsocbz7xou3
Name        : default
Orchestration settings:
  Task history entries: 5
Dispatcher settings:
  Dispatcher heartbeat period: 5s
Certificate Authority settings:
  Certificate Validity Duration: 2160h0m0s
  External CAs:
    CFSSL: https://x
  Join Tokens:
    Worker: SWMTKN-1-w
    Manager: SWMTKN-1-m
Default Log Driver        : journald
  a                       : b
  c                       
)");
}

TEST_F(OutputTest, ARootRotationNamesTheNodesItWaitsFor) {
  const auto root = pki::RootCa::Create(WallTime(std::chrono::seconds(kNow)));
  ASSERT_TRUE(root.ok());
  const auto certificate = pki::ParseCertificates(root->roots_pem());
  pb::GetClusterResponse cluster;
  auto* rotation = cluster.mutable_cluster()->mutable_root_ca()->mutable_root_rotation();
  rotation->set_ca_cert(root->roots_pem());
  Answer("GetCluster", cluster);
  auto nodes = Make<pb::ListNodesResponse>(R"(
    nodes { id: "1" description { hostname: "moved" } }
    nodes { id: "2" description { hostname: "w1" } status { state: DOWN } }
    nodes { id: "3" })");
  auto* shown = nodes.mutable_nodes(0)->mutable_description()->mutable_tls_info();
  shown->set_cert_issuer_subject(certificate->front().SubjectDer());
  shown->set_cert_issuer_public_key(certificate->front().PublicKeyDer());
  Answer("ListNodes", nodes);
  EXPECT_NE(Run({"cluster", "inspect", "default"})
                .out.find("  Root Rotation: in progress; waits for w1 (DOWN), 3\n"),
            std::string::npos);
}

TEST_F(OutputTest, SummarisesANetwork) {
  Answer("GetNetwork", Make<pb::GetNetworkResponse>(R"(network {
    id: "lqifauin92d4kfrn2wvm7lhsn"
    spec { annotations { name: "ingress" } }
    driver_state { name: "overlay"
      options { key: "com.docker.network.driver.overlay.vxlanid_list" value: "4096" } }
    ipam { driver { name: "default" }
      configs { family: IPV4 subnet: "10.0.0.0/24" gateway: "10.0.0.1" } }
  })"));
  EXPECT_EQ(Run({"network", "inspect", "ingress"}).out,
            R"(ID                   : lqifauin92d4kfrn2wvm7lhsn
Name                 : ingress
Spec:                
  IPv6Enabled        : false
  Internal           : false
Driver:              
  Name               : overlay
  Options:           
    com.docker.network.driver.overlay.vxlanid_list = 4096
IPAM:                 
  Driver:             
    Name              : default
  IPAM Config:        
    Family            : IPV4
    Subnet            : 10.0.0.0/24
    Gateway           : 10.0.0.1
)");
}

// Neither panics where the driver is not known yet.
TEST_F(OutputTest, ListsNetworksAndSecrets) {
  Answer("ListNetworks", Make<pb::ListNetworksResponse>(R"(
    networks { id: "lqif" spec { annotations { name: "ingress" } }
               driver_state { name: "overlay" } }
    networks { id: "none" spec { annotations { name: "n" } } })"));
  EXPECT_EQ(
      Run({"network", "ls"}).out,
      "ID    Name     Driver\n--    ----     ------\nlqif  ingress  overlay\nnone  n        \n");
  Answer("ListSecrets", Make<pb::ListSecretsResponse>(R"(
    secrets { id: "old" meta { created_at { seconds: 1000 } } spec { annotations { name: "a" } } }
    secrets { id: "new" meta { created_at { seconds: 10000 } }
              spec { annotations { name: "b" } driver { name: "d" } } })"));
  EXPECT_EQ(Run({"secret", "ls"}).out,
            "ID     Name    Driver    Created\n"
            "--     ----    ------    -------\n"
            "new    b       d         now\n"
            "old    a                 2 hours ago\n");
  Answer("ListConfigs", pb::ListConfigsResponse());
  EXPECT_EQ(Run({"config", "ls"}).out, "ID    Name    Created\n--    ----    -------\n");
}

TEST_F(OutputTest, ShowsConfigsWithTheirPayloadAndSecretsWithout) {
  Answer("ListConfigs", Make<pb::ListConfigsResponse>(R"(configs {
    id: "c" meta { created_at { seconds: 1600000000 } }
    spec { annotations { name: "app" labels { key: "k" value: "v" } } data: "a=1" } })"));
  EXPECT_EQ(Run({"config", "inspect", "app"}).out,
            "ID             : c\nName           : app\nLabels         \n  k            : v\n"
            "Created        : 2020-09-13T12:26:40Z\nPayload:\n\na=1\n");
  Answer("ListSecrets", Make<pb::ListSecretsResponse>(R"(secrets {
    id: "s" meta { created_at { seconds: 1600000000 } } spec { annotations { name: "pw" } } })"));
  EXPECT_EQ(Run({"secret", "inspect", "pw"}).out,
            "ID             : s\nName           : pw\nCreated        : 2020-09-13T12:26:40Z\n");
}

TEST_F(OutputTest, ListsTheTasksOfAJobThatRunOrHaveCompleted) {
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(
    tasks { id: "t1" service_annotations { name: "job" } slot: 0 desired_state: COMPLETE
            status { state: COMPLETE } }
    tasks { id: "t2" service_annotations { name: "job" } slot: 1 desired_state: COMPLETE
            status { state: RUNNING } }
    tasks { id: "t3" service_annotations { name: "job" } slot: 2 desired_state: SHUTDOWN
            status { state: FAILED } })"));
  EXPECT_EQ(Run({"task", "ls", "-q"}).out, "t1\nt2\n");
  EXPECT_EQ(Run({"task", "ls", "-q", "-a"}).out, "t1\nt2\nt3\n");
}

TEST_F(OutputTest, SummarisesATaskWithThoseBeforeIt) {
  const auto task = Make<pb::Task>(R"(
    id: "t2" service_id: "s" node_id: "n" slot: 1 desired_state: RUNNING
    meta { created_at { seconds: 9000 } } service_annotations { name: "web" }
    spec { container { image: "busybox" args: "date" } }
    status { state: RUNNING timestamp { seconds: 9940 } message: "started"
             container { container_id: "c1" pid: 42 }
             port_status { ports { target_port: 80 published_port: 8080 } } })");
  pb::GetTaskResponse response;
  *response.mutable_task() = task;
  Answer("GetTask", response);
  pb::ListTasksResponse tasks;
  *tasks.add_tasks() = Make<pb::Task>(R"(
    id: "t1" service_id: "s" slot: 1 desired_state: SHUTDOWN meta { created_at { seconds: 100 } }
    service_annotations { name: "web" } spec { container { image: "busybox" } }
    status { state: FAILED timestamp { seconds: 8800 } err: "exit 1" })");
  *tasks.add_tasks() = task;
  tasks.add_tasks()->set_slot(2);
  Answer("ListTasks", tasks);
  EXPECT_EQ(Run({"task", "inspect", "t2"}).out,
            R"(ID                     : t2
Slot                   : 1
Service                : s
Status                 
  Desired State        : RUNNING
  Last State           : RUNNING
  Timestamp            : 1970-01-01T02:45:40Z (1 minute ago)
  Message              : started
  ContainerID:         : c1
  Pid                  : 42
Ports                  : 0.0.0.0:8080->80/tcp
Node                   : n
Spec                   
  Image                : busybox
  Args                 : [date]

===> Task Parents
Task ID    Service    Slot    Image      Desired State    Last State               Node    Error
-------    -------    ----    -----      -------------    ----------               ----    -----
t2         web        1       busybox    RUNNING          RUNNING 1 minute ago     n       
t1         web        1       busybox    SHUTDOWN         FAILED 20 minutes ago            exit 1
)");
}

// The clock of a node may be ahead; that of the manager tells when it heard of the state.
TEST_F(OutputTest, NoTaskRunsSinceTheFuture) {
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(tasks { id: "t" desired_state: RUNNING
    status { state: RUNNING timestamp { seconds: 11800 } applied_at { seconds: 9940 } } })"));
  EXPECT_NE(Run({"task", "ls"}).out.find("RUNNING 1 minute ago"), std::string::npos);
  // Nor since a time before it was made.
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(tasks { id: "t" desired_state: RUNNING
    meta { created_at { seconds: 9940 } } status { state: RUNNING timestamp { seconds: 10 } } })"));
  EXPECT_NE(Run({"task", "ls"}).out.find("RUNNING 1 minute ago"), std::string::npos);
}

TEST_F(OutputTest, ListsTasksByTheirPlaces) {
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(
    tasks { id: "a" slot: 10 service_id: "s" service_annotations { name: "web" } }
    tasks { id: "b" slot: 2 service_id: "s" service_annotations { name: "web" }
            meta { created_at { seconds: 5 } } }
    tasks { id: "c" slot: 2 service_id: "s" service_annotations { name: "web" }
            meta { created_at { seconds: 6 } } }
    tasks { id: "d" node_id: "n2" service_id: "g" service_annotations { name: "agent" } }
    tasks { id: "e" node_id: "n1" service_id: "g" service_annotations { name: "agent" } })"));
  EXPECT_EQ(Run({"task", "ls", "-q"}).out, "e\nd\nc\nb\na\n");
}

TEST_F(OutputTest, TellsWhyTasksDoNotRun) {
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(
    tasks { id: "old" slot: 1 service_id: "s" desired_state: SHUTDOWN
            status { state: FAILED err: "exit\n 1" } }
    tasks { id: "new" slot: 1 service_id: "s" desired_state: RUNNING status { state: READY }
            meta { created_at { seconds: 5 } } }
    tasks { id: "up" slot: 2 service_id: "s" desired_state: RUNNING status { state: RUNNING } }
    tasks { id: "no" slot: 3 service_id: "s" desired_state: RUNNING
            status { state: PENDING err: "no suitable node" } })"));
  const std::string format = "--format={{.ID}}: {{.Error}}";
  EXPECT_EQ(Run({"task", "ls", format}).out, "new: exit 1\nup: \nno: no suitable node\n");
  EXPECT_EQ(Run({"task", "ls", format, "-f", "state=failed"}).out, "old: exit 1\n");
  EXPECT_EQ(Run({"task", "ls", "-q", "-f", "state=running", "-f", "state=ready"}).out, "new\nup\n");
}

TEST_F(OutputTest, FormatsByTemplates) {
  Answer("ListNetworks", Make<pb::ListNetworksResponse>(R"(
    networks { id: "1" spec { annotations { name: "net10" } } driver_state { name: "overlay" } }
    networks { id: "2" spec { annotations { name: "net9" labels { key: "a" value: "b" } } } })"));
  EXPECT_EQ(Run({"network", "ls", "--format", "{{.Name}}={{.Driver}}"}).out,
            "net9=\nnet10=overlay\n")
      << "in the order that people count in";
  EXPECT_EQ(Run({"network", "ls", "--format", "table {{.ID}}\\t{{.Name}}"}).out,
            "ID  Name\n--  ----\n2   net9\n1   net10\n");
  EXPECT_EQ(Run({"network", "ls", "--format", "{{json .Labels}}"}).out, "\"a=b\"\n\"\"\n");
  const Outcome wrong = Run({"network", "ls", "--format", "{{.Nome}}"});
  EXPECT_EQ(wrong.exit_code, 255);
  EXPECT_NE(wrong.err.find("no entry for key \"Nome\"\nhint: the fields are .ID, .Name, .Driver"),
            std::string::npos)
      << wrong.err;
  EXPECT_EQ(wrong.err.find("Error", 1), std::string::npos) << "once is enough";
  Answer("GetNetwork", Make<pb::GetNetworkResponse>(R"(network {
    id: "1" spec { annotations { name: "n" } } ipam { configs { subnet: "10.0.0.0/24" } } })"));
  EXPECT_EQ(Run({"network", "inspect", "n", "--format",
                 "{{.ID}} {{.Spec.Annotations.Name}} {{range .ipam.configs}}{{.subnet}}{{end}}"})
                .out,
            "1 n 10.0.0.0/24\n");
}

TEST_F(OutputTest, ListsFitTheTerminal) {
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(
    tasks { id: "463m3y9gtpbdjqona7of4mr8r" slot: 1 service_id: "web" node_id: "node-1"
            desired_state: RUNNING
            status { state: REJECTED timestamp { seconds: 9000 }
                     err: "No such image: registry/team/application:1.2.3, and nobody knows it" } })"));
  output_columns_ = 80;
  const std::string fitted = Run({"task", "ls"}).out;
  EXPECT_EQ(fitted,
            "ID            Service  Desired State  Last State               Node\n"
            "--            -------  -------------  ----------               ----\n"
            "463m3y9gtpbd  web.1    RUNNING        REJECTED 16 minutes ago  node-1\n"
            "  Error: No such image: registry/team/application:1.2.3, and nobody knows it\n");
  output_columns_ = 60;
  EXPECT_TRUE(Run({"task", "ls"})
                  .out.ends_with("  Error: No such image: registry/team/application:1.2.3, and\n   "
                                 " nobody knows it\n"));
  const std::string whole = Run({"task", "ls", "--no-trunc"}).out;
  EXPECT_NE(whole.find("nobody knows it"), std::string::npos);
  output_columns_ = 0;
  EXPECT_EQ(Run({"task", "ls"}).out, whole) << "a pipe has no width";
}

TEST_F(OutputTest, TellsHowToJoin) {
  pb::ListClustersResponse clusters;
  clusters.add_clusters()->mutable_root_ca()->mutable_join_tokens()->set_worker("SWMTKN-1-w");
  clusters.mutable_clusters(0)->mutable_root_ca()->mutable_join_tokens()->set_manager("SWMTKN-1-m");
  Answer("ListClusters", clusters);
  Answer("ListNodes", Make<pb::ListNodesResponse>(R"(
    nodes { manager_status { addr: "10.0.0.1:4242" reachability: REACHABLE } }
    nodes { manager_status { addr: "10.0.0.2:4242" reachability: REACHABLE leader: true } })"));
  EXPECT_EQ(Run({"node", "join-command", "worker"}).out,
            "To add a worker, run one of these on its machine:\n\n"
            "    swarmctl join 10.0.0.2:4242 SWMTKN-1-w\n"
            "    swarmd --join-addr 10.0.0.2:4242 --join-token SWMTKN-1-w\n"
            "    docker swarm join --token SWMTKN-1-w 10.0.0.2:4242\n");
  EXPECT_EQ(Run({"node", "join-command", "-q"}).out, "SWMTKN-1-w\nSWMTKN-1-m\n");
  Answer("UpdateCluster", pb::UpdateClusterResponse());
  EXPECT_EQ(Run({"node", "join-command", "manager", "--rotate"}).exit_code, 0);
  const auto rotation = Request<pb::UpdateClusterRequest>("UpdateCluster").rotation();
  EXPECT_TRUE(rotation.manager_join_token());
  EXPECT_FALSE(rotation.worker_join_token());
  EXPECT_EQ(Run({"node", "join-command", "boss"}).exit_code, 255);
}

TEST_F(OutputTest, SumsUpTheCluster) {
  Answer("ListClusters", Make<pb::ListClustersResponse>(R"(clusters { id: "c"
    spec { annotations { name: "default" } } meta { created_at { seconds: 9000 } } })"));
  Answer("ListNodes", Make<pb::ListNodesResponse>(R"(
    nodes { id: "n" description { hostname: "m1" } status { state: READY }
            manager_status { leader: true addr: "10.0.0.1:4242" reachability: REACHABLE } }
    nodes { id: "d" status { state: DOWN } })"));
  Answer("ListServices", Make<pb::ListServicesResponse>(R"(services { id: "s" })"));
  Answer("GetTaskSummary",
         Make<swarmd::v1::GetTaskSummaryResponse>(
             R"(services { service_id: "s" running: 3 verdict { state: "failing" } })"));
  EXPECT_EQ(Run({"info", "--format", "{{.ServicesFailing}} {{.ServicesPaused}}"}).out, "1 0\n");
  EXPECT_EQ(
      Run({"info", "--format", "{{.Leader}} {{.Nodes}} {{.NodesDown}} {{.TasksRunning}}"}).out,
      "m1 2 1 3\n");
  EXPECT_TRUE(Run({"info"}).out.starts_with("Cluster                   : default\n"))
      << Run({"info"}).out;
  EXPECT_NE(Run({"info", "--format", "json"}).out.find("\"NodesDown\": \"1\""), std::string::npos);
}

constexpr const char* kWebAndAgent = R"(
  services { id: "s1" spec { annotations { name: "web" labels {
    key: "com.docker.stack.namespace" value: "shop" } } replicated { replicas: 90000 } } }
  services { id: "s2" spec { annotations { name: "agent" } global {} } })";
constexpr const char* kVerdictFields = "{{.Tasks}} {{.State}} {{.Problem}}";

TEST_F(OutputTest, JudgesServicesByTheirTasksUnderADockerEngine) {
  Answer("ListServices", Make<pb::ListServicesResponse>(kWebAndAgent));
  Answer("ListNodes", Make<pb::ListNodesResponse>(R"(nodes { id: "d" status { state: DOWN } })"));
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(
    tasks { service_id: "s1" slot: 1 node_id: "n" status { state: RUNNING } }
    tasks { service_id: "s1" slot: 2 node_id: "d" status { state: RUNNING } }
    tasks { service_id: "s2" node_id: "n" status { state: FAILED err: "exit 1" } })"));
  EXPECT_EQ(Run({"service", "ls", "--format", kVerdictFields}).out,
            "0/1 failing exit 1\n1/90000 starting \n");
}

TEST_F(OutputTest, ListsServicesWithoutTasksOrNodesIfTheLeaderHasVerdicts) {
  Answer("ListServices", Make<pb::ListServicesResponse>(kWebAndAgent));
  Answer("GetTaskSummary", Make<swarmd::v1::GetTaskSummaryResponse>(R"(
    services { service_id: "s1" running: 81000 verdict { state: "paused" reason: "why" } }
    services { service_id: "s2" running: 4
               verdict { state: "starting" wanted: 5 next_run { seconds: 20800 } } })"));
  EXPECT_EQ(Run({"service", "ls"}).out,
            "ID  Name   Image  Replicas     Next Run          State     Problem\n"
            "--  ----   -----  --------     --------          -----     -------\n"
            "s2  agent         global 4/5   3 hours from now  starting  \n"
            "s1  web           81000/90000                    paused    why\n");
  const std::map<std::string, int> calls = {{"ListServices", 1}, {"GetTaskSummary", 1}};
  EXPECT_EQ(manager_->calls, calls);
  EXPECT_TRUE(Run({"stack", "ls"}).out.ends_with("\nshop  1         paused  web: why\n"));
}

TEST_F(OutputTest, ReadsALongListOfTasksInParts) {
  const auto part = [](const std::string& id) {
    return Payload::Of(Make<pb::ListTasksResponse>("tasks { id: '" + id + "' }"));
  };
  manager_->answers["ListTasks"] = [&](const Payload&) -> Result<Payload> {
    if (manager_->calls["ListTasks"] > 3) return part("whole");
    return base::ReferralToParts();
  };
  manager_->stream = {part("a"), part("b")};
  EXPECT_EQ(Run({"task", "ls", "-q"}).out, "a\nb\n");
  manager_->stream_end = {Code::kUnavailable, "the leader is gone"};
  EXPECT_NE(Run({"task", "ls", "-q"}).exit_code, 0);
  // Through a Docker Engine that follows.
  manager_->stream.clear();
  manager_->stream_end = {Code::kUnimplemented, "unknown service"};
  EXPECT_EQ(Run({"task", "ls", "-q"}).out, "whole\n");
}

TEST_F(OutputTest, TellsTheUnlockKey) {
  pb::GetUnlockKeyResponse response;
  Answer("GetUnlockKey", response);
  EXPECT_EQ(Run({"cluster", "unlock-key", "default"}).out, "Managers not auto-locked\n");
  response.set_unlock_key(
      std::string("\0\1\2\3\4\5\6\7\10\11\12\13\14\15\16\17\20\21\22\23\24\25"
                  "\26\27\30\31\32\33\34\35\36\37",
                  32));
  Answer("GetUnlockKey", response);
  const std::string key =
      "Managers auto-locked.  Unlock key: SWMKEY-1-AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8\n";
  EXPECT_EQ(Run({"cluster", "unlock-key", "default"}).out, key);
  pb::GetClusterResponse cluster;
  cluster.mutable_cluster()->set_id("id");
  Answer("GetCluster", cluster);
  pb::UpdateClusterResponse updated;
  updated.mutable_cluster()->set_id("id");
  Answer("UpdateCluster", updated);
  EXPECT_EQ(Run({"cluster", "update", "default", "--rotate-unlock-key"}).out, "id\n" + key);
}

TEST_F(OutputTest, TasksShowTheirProgress) {
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(
    tasks { id: "a" slot: 1 service_id: "web" status { state: PREPARING message: "preparing" } }
    tasks { id: "b" slot: 2 service_id: "web" status { state: PREPARING message: "pulling 4%" } })"));
  EXPECT_EQ(Run({"task", "ls", "--format", "{{.ID}}:{{.Progress}}"}).out, "a:\nb:pulling 4%\n");
  EXPECT_TRUE(Run({"task", "ls"}).out.ends_with("  pulling 4%\n"));
}

TEST_F(OutputTest, NodesShowTheVersionOfSwarmd) {
  const std::string node = R"(id: "n" description { hostname: "n" engine {
    labels { key: "swarm.agent-version" value: "0.2.0" } } } status { state: READY })";
  Answer("ListNodes", Make<pb::ListNodesResponse>("nodes {" + node + "}"));
  Answer("GetNode", Make<pb::GetNodeResponse>("node {" + node + "}"));
  Answer("ListTasks", pb::ListTasksResponse());
  const std::string list = Run({"node", "ls"}).out;
  EXPECT_NE(list.find("Manager Status  Version\n"), std::string::npos) << list;
  EXPECT_TRUE(list.ends_with("  0.2.0\n")) << list;
  EXPECT_TRUE(Run({"node", "inspect", "n"}).out.ends_with(": 0.2.0\n"));
}

TEST_F(OutputTest, ServicesShowPortsCountsAndTheNamesOfNetworks) {
  const std::string service = R"(id: "s" endpoint { ports { target_port: 80 published_port: 8080 } }
    spec { annotations { name: "web" } global {}
           task { container { image: "i" } networks { target: "network-id" } } })";
  Answer("ListServices", Make<pb::ListServicesResponse>("services {" + service + "}"));
  Answer("GetService", Make<pb::GetServiceResponse>("service {" + service + "}"));
  Answer("GetTaskSummary",
         Make<swarmd::v1::GetTaskSummaryResponse>(
             R"(services { service_id: "s" running: 2 verdict { state: "starting" wanted: 3 } })"));
  Answer("ListNodes", pb::ListNodesResponse());
  Answer("ListTasks", pb::ListTasksResponse());
  Answer("GetNetwork",
         Make<pb::GetNetworkResponse>(R"(network { spec { annotations { name: "back" } } })"));
  EXPECT_EQ(Run({"service", "ls"}).out,
            "ID  Name  Image  Replicas    Ports\n"
            "--  ----  -----  --------    -----\n"
            "s   web   i      global 2/3  *:8080->80/tcp\n");
  EXPECT_EQ(Run({"service", "ls", "--format", "{{.Replicas}} {{.Tasks}}"}).out, "global 2/3\n");
  EXPECT_NE(Run({"service", "inspect", "s"}).out.find("Networks: back\n"), std::string::npos);
  EXPECT_NE(Run({"-n", "service", "inspect", "s"}).out.find("Networks: network-id\n"),
            std::string::npos);
}

TEST_F(OutputTest, DeployLeavesOutOnlyADefaultNetworkThatNobodyNeeds) {
  Answer("ListNodes",
         Make<pb::ListNodesResponse>(
             R"(nodes { description { hostname: "e" engine { engine_version: "20.10" } } })"));
  Answer("ListServices", pb::ListServicesResponse());
  Answer("ListSecrets", pb::ListSecretsResponse());
  Answer("ListConfigs", pb::ListConfigsResponse());
  Answer("ListNetworks",
         Make<pb::ListNetworksResponse>(
             R"(networks { id: "id" spec { annotations { name: "s_default" } internal: true } })"));
  manager_->answers["CreateService"] = [](const Payload& request) {
    pb::CreateServiceResponse response;
    *response.mutable_service()->mutable_spec() = (*request.As<pb::CreateServiceRequest>())->spec();
    return Payload::Of(response);
  };
  const auto networks_after = [this](const std::string& file, const std::string& warning) {
    files_["/c.yaml"] = file;
    const Outcome outcome = Run({"stack", "deploy", "-c", "/c.yaml", "s", "--no-validate", "-d"});
    EXPECT_EQ(outcome.exit_code, 0);
    EXPECT_NE(outcome.err.find(warning), std::string::npos) << outcome.err;
    return Request<pb::CreateServiceRequest>("CreateService").spec().task().networks_size();
  };
  const std::string missing = "missing: network driver overlay";
  EXPECT_EQ(networks_after("services: {a: {image: i}}", "without the stack's default network"), 0);
  EXPECT_EQ(networks_after("services: {a: {image: i}, b: {image: i}}", missing), 1);
  EXPECT_EQ(
      networks_after("{services: {a: {image: i}}, networks: {default: {internal: true}}}", missing),
      1);
}

TEST_F(OutputTest, CreateWarnsIfNoNodeRunsImages) {
  Answer("ListNodes",
         Make<pb::ListNodesResponse>(
             R"(nodes { description { hostname: "n1" engine { engine_version: "process" } } })"));
  Answer("CreateService", Make<pb::CreateServiceResponse>(R"(service { id: "s" spec {
    annotations { name: "web" } task { container { image: "alpine" args: "id" } } } })"));
  const Outcome outcome = Run({"service", "create", "alpine", "id"});
  EXPECT_EQ(outcome.out, "s\n");
  EXPECT_TRUE(outcome.err.starts_with(
      "Warning: service web: no node can run it yet; missing: a default executor that runs images"))
      << outcome.err;
}

TEST_F(OutputTest, AServiceGetsOnlyTheLoginOfItsRegistry) {
  setenv("DOCKER_CONFIG", "/docker", 1);
  files_["/docker/config.json"] = R"({"auths": {"https://index.docker.io/v1/": {"auth": "dTpw"},
      "r.test:5000": {"auth": "dTo/Pz8+Pg=="}, "helper.test": {}, "bad.test": {"auth": "!"}}})";
  Answer("CreateService", pb::CreateServiceResponse());
  const auto create = [this](const std::string& image) {
    const Outcome outcome =
        Run({"service", "create", "--with-registry-auth", "--name", "w", image});
    if (outcome.exit_code != 0) return outcome.err;
    const auto request = Request<pb::CreateServiceRequest>("CreateService");
    return request.spec().task().container().pull_options().registry_auth() + outcome.err;
  };
  // {"password":"p","serveraddress":"https://index.docker.io/v1/","username":"u"}
  EXPECT_EQ(create("nginx"),
            "eyJwYXNzd29yZCI6InAiLCJzZXJ2ZXJhZGRyZXNzIjoiaHR0cHM6Ly9pbmRleC5kb2NrZXIuaW8vdjEvIiwidX"
            "Nlcm5hbWUiOiJ1In0=");
  EXPECT_EQ(
      create("r.test:5000/app"),
      "eyJwYXNzd29yZCI6Ij8_Pz4-Iiwic2VydmVyYWRkcmVzcyI6InIudGVzdDo1MDAwIiwidXNlcm5hbWUiOiJ1In0=");
  EXPECT_TRUE(create("r.test/app").starts_with("Warning: service w: no login for r.test "));
  EXPECT_TRUE(create("helper.test/app").starts_with("Warning: "));
  EXPECT_EQ(create("bad.test/app"),
            "Error: /docker/config.json: its login for bad.test cannot be read\n");
  unsetenv("DOCKER_CONFIG");
}

}  // namespace
}  // namespace swarm::ctl

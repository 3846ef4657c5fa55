#include "parsers.h"

#include "access.h"
#include "base/encoding.h"
#include "base/log.h"
#include "classic/wishes.h"
#include "clients.h"
#include "config/config.h"
#include "constraint/constraint.h"
#include "cron/expression.h"
#include "describe.h"
#include "domains/label.h"
#include "generic/parse.h"
#include "gossip/lzw.h"
#include "gossip/push_pull.h"
#include "http2_input.h"
#include "inspect.h"
#include "log_lines.h"
#include "model/compose_view.h"
#include "model/hooks.h"
#include "model/lenders.h"
#include "model/options.h"
#include "pki/certificate.h"
#include "pki/chain.h"
#include "pki/key_file.h"
#include "pki/text_keys.h"
#include "privileges/grant.h"
#include "privileges/labels.h"
#include "prometheus.h"
#include "registry/reason.h"
#include "registry/reference.h"
#include "registry/token.h"
#include "standard/standard_set.h"
#include "swarm/check.h"
#include "swarm/task.h"
#include "task_wire/field_writer.h"
#include "task_wire/reader.h"
#include "task_wire/writer.h"
#include "template/expand.h"
#include "text/utf8.h"

namespace swarm::fuzz {
namespace {

// A result is dropped: what counts is that there is one.
template <class R>
void Ignore(const R&) {}

void Yaml(std::string_view input) {
  const auto loaded = config::Load(
      input, "fuzz.yaml", {},
      [](std::string_view name,
         const std::vector<std::string>&) -> Result<const PluginDescriptor*> {
        return Status(Code::kNotFound, "no plugin " + std::string(name));
      },
      standard::Plugins());
  for (const auto& error : loaded.errors) SWARM_CHECK(!error.empty(), "an error says something");
}

void Pem(std::string_view input) {
  Ignore(pki::ParseCertificates(input));
  Ignore(pki::ParseRoots(input, WallTime{}));
}

void KeyFile(std::string_view input) { Ignore(pki::KeyFile::Parse(input, "key")); }

void Token(std::string_view input) {
  Ignore(pki::ParseJoinToken(input));
  Ignore(pki::ParseUnlockKey(input));
}

void Constraint(std::string_view input) {
  const auto parsed = constraint::ParseOne(input);
  docker::swarmkit::v1::Node node;
  node.set_id("n1");
  if (parsed.ok()) Ignore(constraint::Match(*parsed, node));
}

void Cron(std::string_view input) {
  auto expression = cron::Expression::Parse(input);
  if (!expression.ok()) return;
  const cron::Zone berlin = cron::Zone::Find("Europe/Berlin").value();
  cron::Time time{std::chrono::hours(493'000)};  // in March 2026
  for (int i = 0; i < 5; ++i) {
    const auto next = expression->Next(time, berlin);
    SWARM_CHECK(next && *next > time, "what comes once comes again, and later");
    time = *next;
  }
}

void Prometheus(std::string_view input) { Ignore(autoscaler::ReadAnswer(200, input)); }

// The classic placement expressions, as a label has them and as the environment does.
void Wishes(std::string_view input) {
  docker::swarmkit::v1::Annotations service;
  docker::swarmkit::v1::ContainerSpec container;
  container.add_env("affinity:" + std::string(input));
  Ignore(classic::WishesOf(service, container));
  container.clear_env();
  (*service.mutable_labels())["com.docker.swarm.constraints"] = input;
  const auto wishes = classic::WishesOf(service, container);
  if (!wishes.ok()) return;
  for (const auto& expression : wishes->constraints) Ignore(expression.value.Matches(input));
}

void Template(std::string_view input) {
  templates::Context context;
  context.service.name = "web";
  context.service.labels = {{"a", "b"}, {"c", "{{.}}"}};
  context.task.slot = "1";
  context.env = [](std::string_view name) { return Result<std::string>(std::string(name)); };
  Ignore(templates::Expand(std::string(input), context));
}

void Generic(std::string_view input) { Ignore(generic::Parse(input)); }

void Message(std::string_view input) {
  const TaskPtr read = task_wire::TaskReader().Read(input);
  docker::swarmkit::v1::Task task;
  if (!task.ParseFromArray(input.data(), static_cast<int>(input.size()))) return;
  const auto compact = TaskFromProto(task);
  SWARM_CHECK(read != nullptr, "our reader takes every task that protobuf takes");
  std::string ours;
  task_wire::TaskWriter().Append(1, *read, ours);
  std::string theirs;
  task_wire::FieldWriter(theirs).Message(1, TaskToProto(compact));
  SWARM_CHECK(ours == theirs, "our reader and writer agree with protobuf's");
  const auto again = TaskFromProto(TaskToProto(compact));
  SWARM_CHECK(again.id == compact.id && again.status.state == compact.status.state,
              "a task survives the way through its compact form");
  text::Repair(task);
  SWARM_CHECK(text::CheckUtf8(task).ok(), "a repaired message can be shown");
}

// Labels and permissions.
void Privileges(std::string_view input) {
  docker::swarmkit::v1::ServiceSpec spec;
  for (const auto* one : {&option::kDevices, &option::kGpus, &option::kPublishAddress}) {
    one->Set(spec.mutable_annotations()->mutable_labels(), input);
    Ignore(privileges::ReadLabels(spec));
    spec.clear_annotations();
  }
  for (const char* member :
       {"ipc", "cpu_quota", "cpuset", "umask", "domainname", "runtime", "apparmor", "cdi_devices",
        "gpu_capabilities", "device_cgroup_rules", "blkio_config.weight_device./dev/a"}) {
    option::kContainerKey.Set(spec.mutable_annotations()->mutable_labels(), input, member);
    Ignore(privileges::AskedBy(spec, nullptr));
    spec.clear_annotations();
  }
  Ignore(privileges::WhyInvalidContainerKey(input, "100"));
  Ignore(model::ParseExposedPorts(input));
  auto* container = spec.mutable_task()->mutable_container();
  model::SetStack("s", spec.mutable_annotations()->mutable_labels());
  option::kVolumesFrom.Set(container->mutable_labels(), input);
  Ignore(model::LendersOf(model::Of(spec)));
  model::SetHooks(model::HookTime::kPreStop, {{.command = {"a"}}}, container);
  container->add_env("swarm.pre-stop.1." + std::string(input));
  Ignore(model::HooksOf(model::HookTime::kPreStop, *container));
  const auto grant = privileges::ParseGrant(input);
  if (grant.ok()) Ignore(grant->Permits({privileges::Kind::kDevice, "/dev/ttyUSB0"}));
}

// What it accepts goes into the proxy's files.
void Domain(std::string_view input) {
  const auto routes = domains::Parse(input);
  if (!routes.ok()) return;
  for (const domains::Route& route : *routes) {
    const std::string text = route.host + route.path;
    SWARM_CHECK(text.find_first_not_of(
                    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~/",
                    text.starts_with("*.") ? 1 : 0) == std::string::npos,
                "a route has only plain characters");
    const auto again = domains::Parse(text + ":" + std::to_string(route.port));
    SWARM_CHECK(again.ok() && *again == std::vector{route}, "a route has one form");
  }
}

// What registries and their clients write.
void Registry(std::string_view input) {
  const auto image = registry::ParseReference(input);
  if (image.ok()) {
    const std::string pinned = registry::WithDigest(input, registry::DigestOf(""));
    SWARM_CHECK(registry::ParseReference(pinned).ok(), "a pinned name is still a name");
  }
  Ignore(registry::ParseServiceLogin(input));
  Ignore(registry::ParseChallenges(input));
  Ignore(registry::ReadToken({200, {}, std::string(input)}));
  Ignore(registry::QuotedReason({403, {}, std::string(input)}, true));
  Ignore(registry::OriginOf(input));
}

// What an engine answers, once it is JSON.
void Engine(std::string_view input) {
  const auto body = nlohmann::json::parse(input, nullptr, false);
  if (body.is_discarded()) return;
  Ignore(executor_docker::ParseContainer(body));
  Ignore(executor_docker::ParseContainerList(body));
  Ignore(executor_docker::DescriptionOf(body, body));
  Ignore(executor_docker::ParseUsage(body));
  Ignore(executor_docker::ParsePathDescription(base::EncodeBase64(input)));
}

void ContainerLog(std::string_view input) {
  for (const bool terminal : {false, true}) {
    std::int64_t last = 0;
    executor_docker::LogLines lines(terminal, [&last](const LogLine& line) {
      SWARM_CHECK(line.unix_nanos >= last, "time does not go back");
      last = line.unix_nanos;
    });
    lines.Add({engine::Frame::kStdout, input.substr(0, input.size() / 2)});
    lines.Add({engine::Frame::kStdout, input.substr(input.size() / 2)});
    lines.Finish();
  }
}

// What is in the messages of engines' gossip, once they are decrypted.
void Gossip(std::string_view input) {
  constexpr std::size_t kLimit = 1 << 20;
  Ignore(gossip::Decode(input));
  const auto expanded = gossip::Expand(input, kLimit);
  SWARM_CHECK(!expanded || expanded->size() <= kLimit, "a limit holds");
}

std::string GossipBytes() {
  gossip::PushPull message;
  message.join = true;
  message.members.push_back({"m1", "abcd", 7946, "", 1, gossip::MemberState::kAlive, "v"});
  message.node_name = "m1";
  message.attachments.push_back({"m1", "\x0a\x01n\x10\x05\x1a\x02m1"});
  return gossip::Encode(message);
}

std::string TaskBytes() {
  docker::swarmkit::v1::Task task;
  task.set_id("t1");
  task.mutable_spec()->mutable_container()->set_image("image");
  task.mutable_status()->set_message("started");
  task.mutable_endpoint()->add_ports()->set_target_port(80);
  return task.SerializeAsString();
}

}  // namespace

const std::vector<Parser>& Parsers() {
  static const bool quiet = (RouteProtobufLog(Logger()), true);
  static_cast<void>(quiet);
  static const std::vector<Parser> parsers = {
      {"yaml",
       Yaml,
       {"node: {hostname: m1, state_dir: /var/lib/swarmd, on_stop: detach}\nlog: {level: info}\n",
        "plugins:\n  path: [/a, /b]\n  executor:\n    - {use: docker, default: true}\n  store: &x "
        "{use: store}\n"}},
      {"pem",
       Pem,
       {"-----BEGIN CERTIFICATE-----\nMIIBIzCByqADAgECAgEBMAoGCCqGSM49BAMCMA==\n-----END "
        "CERTIFICATE-----\n"}},
      {"key_file",
       KeyFile,
       {"-----BEGIN PRIVATE KEY-----\nkek-version: 3\nraft-dek: CAASBGFiY2Q=\n\nMEEC\n-----END "
        "PRIVATE KEY-----\n"}},
      {"token",
       Token,
       {"SWMTKN-1-3fj2lmc62qnjhggeknaktitr77ctrz17n8spe6uj86em8opbrz-9oxczk0q0hgpm2xggjdl8b2sz",
        "SWMKEY-1-AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}},
      {"constraint",
       Constraint,
       {"node.labels.zone == eu-1", "node.ip != 10.0.0.0/8", "engine.labels.a==2001:db8::1"}},
      {"cron", Cron, {"*/15 8-18/2 1,15 jan-jun mon", "0 3 * * 7", "@weekly"}},
      {"prometheus",
       Prometheus,
       {R"({"status":"success","data":{"resultType":"vector","result":[{"metric":{"a":"b"},)"
        R"("value":[1766192400.5,"0.25"]}]}})",
        R"({"status":"error","errorType":"bad_data","error":"parse error"})"}},
      {"wishes", Wishes, {"container==~/^web-[0-9]+$/", R"(["node!=n*","zone==/(eu|us)-1/"])"}},
      {"template",
       Template,
       {"{{.Service.Name}}-{{.Task.Slot}}", "{{join \".\" \"a\" .Node.ID}}",
        "{{if eq .Task.Slot \"1\"}}x{{else}}{{index .Service.Labels \"k\"}}{{end}}",
        "{{define \"x\"}}{{printf \"%-08.3f|%+q|%#v|%[1]*d\" 1e3 'a' . 2i}}{{end}}{{template \"x\" "
        "$}}",
        "{{range $k, $v := .Service.Labels}}{{with $x := len $v}}{{break}}{{else with "
        "$k}}{{$.Expand "
        "$v}}{{end}}{{else}}{{- /* n */ -}}{{end}}",
        "{{block \"b\" 0x1p-2}}{{slice (env \"ab\") 1 | js | html}}{{end}}{{1_0.5 | print `a`}}"}},
      {"generic", Generic, {"gpu=UUID1,gpu=UUID2,fpga=3", "\"a,b=c\",d=1"}},
      {"message", Message, {TaskBytes()}},
      {"engine",
       Engine,
       {R"({"Id":"c","State":{"Status":"running","Pid":7,"ExitCode":0,"Health":{"Status":)"
        R"("healthy"}},"Config":{"Labels":{"a":"b"}},"NetworkSettings":{"Networks":{"n":{}},)"
        R"("Ports":{"80/tcp":[{"HostIp":"::","HostPort":"8080"}]}}})",
        R"({"read":"2026-01-01T00:00:00Z","memory_stats":{"usage":9,"stats":{"inactive_file":1}},)"
        R"("networks":{"e":{"rx_bytes":1}},"blkio_stats":{"io_service_bytes_recursive":)"
        R"([{"op":"Read","value":2}]}})",
        R"({"size":3,"mode":134218239,"mtime":"2026-01-01T00:00:00+01:00","linkTarget":"/a"})",
        R"([{"Id":"c","State":"exited","Labels":{"com.docker.swarm.task.id":"t"}}])",
        R"({"Name":"n","NCPU":2,"MemTotal":8,"Labels":["a=b"],"Plugins":{"Log":["local"]},)"
        R"("GenericResources":[{"NamedResourceSpec":{"Kind":"gpu","Value":"1"}}]})"}},
      {"container_log",
       ContainerLog,
       {"2026-11-21T05:03:34.641909212Z out\n2026-11-21T05:03:35Z more\r\n",
        "host:5000/team/app:v2@sha256:00"}},
      {"privileges",
       Privileges,
       {"/dev/ttyUSB0:/dev/tty0:rwm,/dev/net/tun", "device=0,GPU-3faa8c", "device:/dev/tty*",
        "c 188:* rw,b 7:1 m", "0-3,8", "nvidia.com/gpu=0:1,a.b/c=d", "80,53/udp,8000-8010/tcp",
        "blkio_config.device_read_bps./dev/sda"}},
      {"domain",
       Domain,
       {"shop.example.com:8000, https://A.example.:9000/api/v1/", "a.example/x:1"}},
      {"registry",
       Registry,
       {"host:5000/team/app:v1", R"(Bearer realm="https://a.example/t",service="s",scope="x")",
        R"({"token":"t","expires_in":300})", "eyJ1c2VybmFtZSI6Im1lIn0="}},
      {"compose",
       ComposeFile,
       {"x: &a {b: [1, '${C:-d}']}\nservices:\n  web:\n    <<: *a\n    image: i\n    ports: "
        "[\"127.0.0.1:80-81:80-81/udp\"]\n    extends: {service: db}\n  db: {image: i, env_file: "
        ".env, volumes: [\"v:/v:ro\"]}\nvolumes: {v: }\n",
        "A=\"b c\" # d\nexport E=${A:?why}\n",
        "include: [other.yaml]\nservices: {a: {image: b}}\n"}},
      {"docker_request",
       DockerRequest,
       {"/v1.43/services/a%20b?filters=%7B%22label%22%3A%7B%22a%22%3Atrue%7D%7D",
        R"({"label":["a=b"]})",
        R"({"Name":"w","TaskTemplate":{"ContainerSpec":{"Image":"i","Env":["A=1"],"Mounts":)"
        R"([{"Type":"tmpfs","Target":"/t"}]}},"Mode":{"Replicated":{"Replicas":2}}})"}},
      {"image", ImageDocument, ImageDocumentSeeds()},
      {"http2", Http2, {Http2Bytes()}},
      {"gossip", Gossip, {GossipBytes(), std::string("\x00\x83\x08\x18\x40\x40\x60", 7)}},
      {"docker_route", DockerRoute, DockerRouteSeeds()},
      {"engine_answer", EngineAnswer, EngineAnswerSeeds()},
      {"supervisor", SupervisorText, SupervisorTextSeeds()},
      {"raw_call", RawCallAnswer, RawCallAnswerSeeds()},
      {"copy_archive", CopyArchive, CopyArchiveSeeds()},
      {"mounts", ProjectMounts, ProjectMountsSeeds()},
      {"cdi", CdiFile, CdiFileSeeds()},
  };
  return parsers;
}

}  // namespace swarm::fuzz

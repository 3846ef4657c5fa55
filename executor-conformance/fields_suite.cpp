// One case for each optional field of Task in swarm_executor.proto, named after the field. A case
// runs only if the program claims to support its field. Each case observes the field's effect from
// inside a task.
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <fstream>

#include "base/fd.h"
#include "base/strings.h"
#include "program_fixture.h"

namespace swarm::conformance {
namespace {

using testing::HasSubstr;
using testing::Not;

// The data of each secret and config is its ID.
class EchoedPayloads final : public Dependencies {
 public:
  Result<std::shared_ptr<const pb::Secret>> Secret(std::string_view id) const noexcept override {
    return Make<pb::Secret>(id);
  }
  Result<std::shared_ptr<const pb::Config>> Config(std::string_view id) const noexcept override {
    return Make<pb::Config>(id);
  }

 private:
  template <class Object>
  static std::shared_ptr<const Object> Make(std::string_view id) {
    auto object = std::make_shared<Object>();
    object->mutable_spec()->set_data(std::string(id));
    return object;
  }
};

pb::ContainerSpec& ContainerOf(pb::Task& task) { return *task.mutable_spec()->mutable_container(); }

void AddMount(pb::Task& task, pb::Mount::Type type, const std::string& source,
              const std::string& target, bool read_only = false) {
  pb::Mount* mount = ContainerOf(task).add_mounts();
  mount->set_type(type);
  mount->set_source(source);
  mount->set_target(target);
  mount->set_readonly(read_only);
}

sockaddr_in Loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

// Binds `holder` to a free port and returns the port, which stays reserved while `holder` is open.
std::uint16_t FreePort(const base::Fd& holder) {
  sockaddr_in address = Loopback(0);
  socklen_t size = sizeof address;
  EXPECT_EQ(bind(holder.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
  EXPECT_EQ(getsockname(holder.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
  return ntohs(address.sin_port);
}

class FieldSuite : public ProgramFixture {
 protected:
  // Runs the task until it exits, and returns its logs or the reason why it did not start.
  std::string OutputOf(const pb::Task& spec) {
    Close(Control(spec));  // registers the task, so that the suite removes it
    const auto task = *rig().executor().NewController(spec, std::make_shared<EchoedPayloads>());
    StepResult step = Run(*task, &Controller::Prepare);
    if (step.status.ok()) step = Run(*task, &Controller::Start);
    std::string out = "not started: " + step.status.message();
    if (step.status.ok()) {
      (void)Run(*task, &Controller::Wait);
      out = base::Join(program().ReadAll(*task).texts(), "");
    }
    Close(*task);
    return out;
  }
  // Returns a path that the rig removes if the program creates it on the machine.
  std::string Path(const std::string& name) { return program().folder() + "/" + name; }

  // Checks the content, owner and mode of a secret's or config's file. The owner is another user
  // only if the test runs as root, because only root can change a file's owner.
  void ExpectFile(pb::Task& task, pb::FileTarget* file, const std::string& path) {
    const std::string user = std::to_string(geteuid() == 0 ? 1234 : geteuid());
    const std::string group = std::to_string(geteuid() == 0 ? 2345 : getegid());
    file->set_name(path);
    file->set_uid(user);
    file->set_gid(group);
    file->set_mode(0444);
    ContainerOf(task).set_args(0, "cat " + path + "; stat -L -c ' %u %g %a' " + path);
    EXPECT_EQ(OutputOf(task), "content " + user + " " + group + " 444\n");
  }

  // The volume may be left over from an earlier run, so the test writes content that is unique to
  // this run.
  void ExpectVolumeToKeepItsFiles() {
    const std::string file = Path("volume/file");
    pb::Task writer = Script("echo " + file + " > " + file);
    AddMount(writer, pb::Mount::VOLUME, "swarm-conformance", Path("volume"));
    EXPECT_EQ(OutputOf(writer), "");
    pb::Task reader = Script("cd " + Path("again") + " && cat file && touch file");
    AddMount(reader, pb::Mount::VOLUME, "swarm-conformance", Path("again"), true);
    EXPECT_THAT(OutputOf(reader), testing::AllOf(HasSubstr(file + "\n"), HasSubstr("Read-only")));
  }
};

// Tests only an invalid image, because all other cases already run in a valid image.
TEST_P(FieldSuite, image) {
  pb::Task task = Script("true");
  ContainerOf(task).set_image("NOT AN IMAGE");
  EXPECT_THAT(OutputOf(task), testing::StartsWith("not started"));
}

TEST_P(FieldSuite, hostname) {
  pb::Task task = Script("uname -n");
  ContainerOf(task).set_hostname("conformance-host");
  EXPECT_EQ(OutputOf(task), "conformance-host\n");
}

TEST_P(FieldSuite, user) {
  pb::Task task = Script("id -u; id -g");
  ContainerOf(task).set_user("1234:2345");
  EXPECT_EQ(OutputOf(task), "1234\n2345\n");
}

TEST_P(FieldSuite, groups) {
  pb::Task task = Script("id -G");
  ContainerOf(task).add_groups("3456");
  EXPECT_THAT(OutputOf(task), HasSubstr("3456"));
}

TEST_P(FieldSuite, secrets) {
  pb::Task task = Script("");
  pb::SecretReference* secret = ContainerOf(task).add_secrets();
  secret->set_secret_id("content");
  ExpectFile(task, secret->mutable_file(), "/run/secrets/swarm-conformance");
}

TEST_P(FieldSuite, configs) {
  pb::Task task = Script("");
  pb::ConfigReference* config = ContainerOf(task).add_configs();
  config->set_config_id("content");
  ExpectFile(task, config->mutable_file(), Path("config"));
}

TEST_P(FieldSuite, mounts) {
  std::filesystem::create_directory(Path("source"));
  std::ofstream(Path("source/file")) << "of the node\n";
  pb::Task bound = Script("cd " + Path("bound") + " && cat file && touch file");
  AddMount(bound, pb::Mount::BIND, Path("source"), Path("bound"), true);
  EXPECT_THAT(OutputOf(bound), testing::AllOf(HasSubstr("of the node\n"), HasSubstr("Read-only")));
  pb::Task memory = Script("stat -f -c %T " + Path("memory"));
  AddMount(memory, pb::Mount::TMPFS, "", Path("memory"));
  EXPECT_EQ(OutputOf(memory), "tmpfs\n");
  ExpectVolumeToKeepItsFiles();
}

TEST_P(FieldSuite, read_only) {
  pb::Task task = Script("touch /swarm-conformance && rm /swarm-conformance");
  ContainerOf(task).set_read_only(true);
  EXPECT_THAT(OutputOf(task), HasSubstr("Read-only"));
}

// A busy machine can only lower the measured CPU time, so it cannot fail this case.
TEST_P(FieldSuite, cpu_limit) {
  pb::Task task = Script(
      "(while :; do :; done) & sleep 4; set -- $(cat /proc/$!/stat); kill $!; "
      "[ $((${14} + ${15})) -lt 50 ] && echo within || echo $((${14} + ${15}))0 ms in 4 s");
  task.mutable_spec()->mutable_resources()->mutable_limits()->set_nano_cpus(50'000'000);
  EXPECT_THAT(OutputOf(task), HasSubstr("within\n")) << "the limit is 5% of a CPU";
}

TEST_P(FieldSuite, memory_limit) {
  pb::Task task = Script(
      "echo began; x=0123456789abcdef; while [ ${#x} -lt 100000000 ]; do x=$x$x; done; echo held");
  task.mutable_spec()->mutable_resources()->mutable_limits()->set_memory_bytes(32 << 20);
  EXPECT_THAT(OutputOf(task), testing::AllOf(HasSubstr("began"), Not(HasSubstr("held"))))
      << "the task takes 128 MiB, and its limit is 32 MiB";
}

TEST_P(FieldSuite, process_limit) {
  pb::Task task = Script(
      "echo began; i=0; while [ $i -lt 40 ]; do sleep 20 > /dev/null 2>&1 & i=$((i + 1)); done; "
      "echo has 40");
  ContainerOf(task).set_pidslimit(20);
  EXPECT_THAT(OutputOf(task), testing::AllOf(HasSubstr("began"), Not(HasSubstr("has 40"))));
}

TEST_P(FieldSuite, ports) {
  pb::PortConfig port;
  {
    const base::Fd one(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const base::Fd other(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    port.set_target_port(FreePort(one));
    port.set_published_port(FreePort(other));
  }
  port.set_publish_mode(pb::PortConfig::HOST);
  // Debian's images have perl, and those with busybox have nc.
  pb::Task spec = Script("port=" + std::to_string(port.target_port()) + R"sh(
    perl -MIO::Socket::INET -e '$s = IO::Socket::INET->new(LocalPort => shift, Listen => 5) or die;
      while ($c = $s->accept) { print $c "hello\n"; close $c }' $port
    while echo hello | nc -l -p $port; do :; done)sh");
  *spec.mutable_endpoint()->add_ports() = port;
  Controller& task = Control(spec);
  Launch(task);
  EXPECT_TRUE(AskUntil([&port] {
    const base::Fd client(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const timeval patience{5, 0};
    setsockopt(client.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    const sockaddr_in address = Loopback(static_cast<std::uint16_t>(port.published_port()));
    return connect(client.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) ==
               0 &&
           base::ReadAll(client.get(), 5).starts_with("hello");
  })) << "no answer at 127.0.0.1:"
      << port.published_port()
      << "; the task has written: " << base::Join(program().ReadAll(task).texts(), "");
}

TEST_P(FieldSuite, network) {
  const auto inode = std::make_shared<std::atomic<ino_t>>();
  program().networks().connect = [inode](const ConnectRequest& request) {
    struct stat info{};
    EXPECT_EQ(stat(request.network_namespace.c_str(), &info), 0);
    *inode = info.st_ino;
    return ConnectedTask{{"192.0.2.7/24"}, "nameserver 127.0.0.11\n", {}};
  };
  pb::Task task = Script(
      "readlink /proc/self/ns/net; cat /etc/resolv.conf; grep -w \"$(uname -n)\" /etc/hosts");
  task.add_networks()->mutable_network()->mutable_spec()->mutable_annotations()->set_name("back");
  const std::string output = OutputOf(task);
  EXPECT_THAT(output, HasSubstr("net:[" + std::to_string(*inode) + "]"));
  EXPECT_THAT(output, HasSubstr("nameserver 127.0.0.11"));
  EXPECT_THAT(output, HasSubstr("192.0.2.7"));
}

TEST_P(FieldSuite, root) {
  const std::string file = kImageFile;
  const std::string script = "cat " + file + " && echo changed > " + file + " && cat " + file;
  EXPECT_EQ(OutputOf(Script(script)), "image\nchanged\n");
  EXPECT_EQ(OutputOf(Script(script)), "image\nchanged\n");
}

TEST_P(FieldSuite, volumes) { ExpectVolumeToKeepItsFiles(); }

INSTANTIATE_TEST_SUITE_P(, FieldSuite, testing::Values(FactoryOf(GivenProgram())));

}  // namespace
}  // namespace swarm::conformance

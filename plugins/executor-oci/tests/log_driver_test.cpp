// The log drivers with a real journald and a real rsyslog, in namespaces of the test's own.
#include "supervisor/log_driver.h"

#include <gmock/gmock.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>

#include <random>

#include "base/hang_detector.h"
#include "base/strings.h"
#include "oci_rig.h"

namespace swarm::executor_oci {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using LogOptions = std::map<std::string, std::string>;

void UseDriver(const std::string& name, const LogOptions& options, pb::Task* task) {
  task->clear_log_driver();
  task->mutable_log_driver()->set_name(name);
  task->mutable_log_driver()->mutable_options()->insert(options.begin(), options.end());
}

// Returns the error for the options, or the notes about them.
std::string Remarks(const std::string& driver, const LogOptions& options) {
  pb::Task task;
  UseDriver(driver, options, &task);
  supervisor::Plan plan;
  plan.environment = {"CONTAINER_NAME=other", "OBJECT_PID=1", "LARGE=" + std::string(70'000, 'x')};
  const Status status = supervisor::SetUpLogDriver(task, {}, &plan);
  EXPECT_TRUE(status.ok() || status.code() == Code::kInvalidArgument || driver == "gelf") << status;
  return status.ok() ? base::Join(plan.notes, "\n") : status.message();
}

TEST(LogOptionsTest, InvalidOptionsAreRefusedAndIgnoredOptionsAreNoted) {
  EXPECT_THAT(Remarks("gelf", {}), HasSubstr("cannot give a container log driver \"gelf\""));
  for (const char* address : {"host:514", "http://host", "tcp://host:70000", "unix://relative"})
    EXPECT_THAT(Remarks("syslog", {{"syslog-address", address}}), HasSubstr("must be udp://"));
  EXPECT_THAT(Remarks("syslog", {{"syslog-facility", "24"}}), HasSubstr("0 to 23"));
  EXPECT_THAT(Remarks("syslog", {{"syslog-format", "json"}}), HasSubstr("must be rfc3164"));
  EXPECT_THAT(Remarks("syslog", {{"tag", "{{.Nothing}}"}}), HasSubstr("is invalid"));
  EXPECT_THAT(Remarks("syslog", {{"tag", R"({{"a\nb"}})"}}), HasSubstr("must give one line"));
  EXPECT_THAT(Remarks("journald", {{"env-regex", "("}}), HasSubstr("is invalid"));
  EXPECT_THAT(Remarks("journald", {{"env", "LARGE"}}), HasSubstr("select fewer"));
  for (const char* name : {"CONTAINER_NAME", "OBJECT_PID"})
    EXPECT_THAT(Remarks("journald", {{"env", name}}), HasSubstr("reserved"));
  for (const char* key : {"labels", "syslog-tls-cert", "mode", "max-buffer-size"})
    EXPECT_THAT(Remarks("syslog", {{key, "x"}}), HasSubstr("not applied")) << key;
  // Deployers may give journald any option, so no option may choose the socket.
  for (const char* key : {"syslog-address", "path"})
    EXPECT_THAT(Remarks("journald", {{key, "x"}}), HasSubstr("not applied"));
  EXPECT_EQ(Remarks("syslog", {{"mode", "non-blocking"}, {"cache-max-file", "2"}}), "");
}

TEST(LogOptionsTest, AnyAddressIsReadOrRefused) {
  const char* pieces[] = {"tcp://", "unix://", "://", "/", ":", "[", "]", "9", "\xff", "+tls"};
  std::mt19937 random(1);
  for (int round = 0; round < 300; ++round) {
    std::string address;
    while (random() % 5 != 0) address += pieces[random() % std::size(pieces)];
    Remarks("syslog", {{"syslog-address", address}});
  }
}

// Enters new mount and network namespaces. Create it before the rig, whose threads inherit them.
struct OwnNamespaces {
  const bool isolated = unshare(CLONE_NEWNS | CLONE_NEWNET) == 0 &&
                        mount("", "/", "", MS_PRIVATE | MS_REC, "") == 0 &&
                        mount("tmpfs", "/run", "tmpfs", 0, "") == 0;
};

class LogDriverTest : protected OwnNamespaces, public OciFixture {
 protected:
  void SetUp() override {
    SWARM_NEEDS(CAP_SYS_ADMIN);
    ASSERT_TRUE(isolated);
    ASSERT_EQ(test::Execute({"/bin/busybox", "ip", "link", "set", "lo", "up"}).code, 0);
    task_.mutable_service_annotations()->set_name("web");
    task_.set_slot(1);
  }

  void Serve(const std::string& script) {
    server_.emplace(std::vector<std::string>{"/bin/sh", "-ec", script}, "/run/server.log");
  }
  void ServeSyslog(
      const std::string& inputs = R"(module(load="imtcp") input(type="imtcp" port="514"))") {
    WriteText("/run/rsyslog.conf", inputs + R"(
        template(name="all" type="string" string="%pri-text% %programname% %rawmsg%\n")
        if $inputname != "rsyslogd" then action(type="omfile" file="/run/received" template="all")
        )");
    Serve("root=$('" + test::SourceDirectory() + R"(/tools/fetch/unpacked' rsyslog --where)
        exec "$root/usr/sbin/rsyslogd" -M "$root"/usr/lib/*/rsyslog -n -i NONE -f /run/rsyslog.conf)");
  }
  static std::string Received() { return test::ReadText("/run/received"); }
  testing::AssertionResult Arrives(const std::string& pattern) {
    if (test::Eventually([&] { return testing::Value(Received(), ContainsRegex(pattern)); }))
      return testing::AssertionSuccess();
    return testing::AssertionFailure()
           << Received().substr(0, 2000) << Output(true) << test::ReadText("/run/server.log");
  }
  bool TaskLogsShow(const std::string& text) {
    return test::Eventually([&] { return Output(true).contains(text); });
  }
  // The task keeps running, so that a slow server has all the time that it needs.
  void Print(const std::string& script) {
    MakeShell(script + "; sleep 3600 & while :; do wait; done");
    const Status started = StartUp().status;
    ASSERT_TRUE(started.ok()) << started;
  }

  std::optional<test::Process> server_;
};

TEST_F(LogDriverTest, JournaldGetsDockersFields) {
  WriteText("/run/systemd/journald.conf.d/zz.conf",
            "[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=\nForwardToWall=no\n");
  Serve(R"(echo 0123456789abcdef0123456789abcdef > /run/machine-id
      mount --bind /run/machine-id /etc/machine-id
      mount --bind /dev/null /dev/kmsg || true
      exec /lib/systemd/systemd-journald)");
  UseDriver("journald",
            {{"tag", "{{.ImageName}}/{{.ID}}"},
             {"labels", "com.docker.swarm.service.name"},
             {"env-regex", "^zo"}},
            &task_);
  container().add_env("zone=eu");
  Print("echo out; echo err >&2; printf '%20000s\\n' long");
  const auto entry = [](const std::string& match) {
    std::string out;
    test::Eventually([&] {
      out =
          test::Execute({"/bin/journalctl", "-qD", "/run/log/journal", "-o", "export", match}).out;
      return !out.empty();
    });
    return base::Split(out, '\n');
  };
  EXPECT_THAT(entry("MESSAGE=out"),
              testing::IsSupersetOf({"PRIORITY=6", "CONTAINER_NAME=web.1.task", "CONTAINER_ID=task",
                                     "SYSLOG_IDENTIFIER=busybox/task", "IMAGE_NAME=busybox",
                                     "ZONE=eu", "COM_DOCKER_SWARM_SERVICE_NAME=web"}))
      << Output(true) << test::ReadText("/run/server.log");
  EXPECT_THAT(entry("MESSAGE=err"), testing::Contains("PRIORITY=3"));
  EXPECT_THAT(entry("CONTAINER_PARTIAL_LAST=true"),
              testing::Contains("CONTAINER_PARTIAL_ORDINAL=2"));
  EXPECT_THAT(Output(), testing::StartsWith("out\n"));
}

TEST_F(LogDriverTest, SyslogGetsEachFormat) {
  ServeSyslog(R"(module(load="imtcp") input(type="imtcp" port="514")
      module(load="imudp") input(type="imudp" port="514")
      module(load="imuxsock" SysSock.Use="off") input(type="imuxsock" Socket="/run/syslog"))");
  const char* cases[][3] = {
      {"tcp://127.0.0.1", "rfc5424micro",
       "1 [-0-9]+T[:0-9]+\\.[0-9]{6}Z [^ ]+ task [0-9]+ task - "},
      {"udp://127.0.0.1:514", "rfc3164", "... .. [:0-9]{8} [^ ]+ task\\[[0-9]+]: "},
      {"unix:///run/syslog", "", "... .. [:0-9]{8} task\\[[0-9]+]: "}};
  for (const auto& [address, format, head] : cases) {
    UseDriver(
        "syslog",
        {{"syslog-address", address}, {"syslog-format", format}, {"syslog-facility", "local1"}},
        &task_);
    Print("echo out; echo err >&2");
    EXPECT_TRUE(Arrives(std::string("local1.info task <142>") + head + "out\n"));
    EXPECT_TRUE(Arrives(std::string("local1.err task <139>") + head + "err\n"));
    Forget();
  }
  EXPECT_EQ(OutputOf("printf 'last words'"), "last words");
  EXPECT_TRUE(Arrives("last words"));
}

TEST_F(LogDriverTest, ATaskCannotForgeASyslogHeader) {
  ServeSyslog();
  UseDriver("syslog", {{"syslog-address", "tcp://127.0.0.1"}}, &task_);
  Print(R"(printf '%12000s\na\0b\rc\n' long)");
  ASSERT_TRUE(Arrives(": a b c\n"));
  EXPECT_THAT(Received(), HasSubstr(" long\n"));
  EXPECT_THAT(base::SplitNonEmpty(Received(), "\n"), testing::Each(HasSubstr(" task[")));
}

TEST_F(LogDriverTest, BothSidesOfTlsAreVerified) {
  ASSERT_EQ(test::Execute({"/bin/sh", "-c",
                           "openssl req -x509 -newkey ed25519 -nodes -subj /CN=logs -addext "
                           "subjectAltName=IP:127.0.0.1 -keyout /run/key -out /run/cert"})
                .code,
            0);
  ServeSyslog(R"(global(DefaultNetstreamDriverCAFile="/run/cert"
        DefaultNetstreamDriverCertFile="/run/cert" DefaultNetstreamDriverKeyFile="/run/key")
      module(load="imtcp" StreamDriver.Name="ossl" StreamDriver.Mode="1"
        StreamDriver.AuthMode="x509/certvalid") input(type="imtcp" port="514"))");
  LogOptions options = {{"syslog-address", "tcp+tls://127.0.0.1"},
                        {"syslog-format", "rfc5424"},
                        {"syslog-tls-ca-cert", "/run/cert"},
                        {"syslog-tls-cert", "/run/cert"},
                        {"syslog-tls-key", "/run/key"}};
  UseDriver("syslog", options, &task_);
  Print("echo trusted");
  EXPECT_TRUE(Arrives("daemon.info task <30>1 [-T:0-9]+Z .* - trusted"));
  Forget();
  options["syslog-address"] = "tcp+tls://127.0.0.2";
  UseDriver("syslog", options, &task_);
  Print("echo secret");
  EXPECT_TRUE(TaskLogsShow("its certificate is not trusted (IP address mismatch)")) << Output(true);
  Forget();
  options["syslog-tls-skip-verify"] = "true";
  UseDriver("syslog", options, &task_);
  Print("echo unverified");
  EXPECT_TRUE(Arrives("unverified"));
  EXPECT_THAT(Received(), testing::Not(HasSubstr("secret")));
}

TEST_F(LogDriverTest, OutputWaitsForALateServerAndOutlastsRestarts) {
  UseDriver("syslog", {{"syslog-address", "tcp://127.0.0.1"}}, &task_);
  Print("trap 'echo signal $((n += 1))' USR1; echo early");
  EXPECT_TRUE(TaskLogsShow("cannot deliver logs: tcp://127.0.0.1: Connection refused"));
  Close();
  rig_.Restart();
  ServeSyslog();
  EXPECT_TRUE(Arrives("early.*delivers logs again"));
  const auto record = View().record;
  ServeSyslog();
  kill(record.process, SIGUSR1);
  EXPECT_TRUE(Arrives("signal 1"));
  for (const pid_t child : base::LivingChildrenOf(record.supervisor))
    kill(child, child == record.process ? 0 : SIGKILL);
  kill(record.process, SIGUSR1);
  EXPECT_TRUE(Arrives("signal 2"));
  EXPECT_TRUE(TryMake().ok());
}

TEST_F(LogDriverTest, WithoutAServerTheTaskEndsAndItsLinesAreCounted) {
  UseDriver(
      "syslog",
      {{"syslog-address", "tcp://127.0.0.1"}, {"cache-max-size", "100k"}, {"cache-max-file", "2"}},
      &task_);
  EXPECT_THAT(OutputOf("seq 20000"), testing::EndsWith("20000\n"));
  // Notes in the task's logs count as dropped lines too.
  EXPECT_THAT(Output(true), ContainsRegex("dropped 200[01][0-9] lines in all"));
}

TEST_F(LogDriverTest, AServerThatHangsDoesNotHoldUpTheTask) {
  ServeSyslog(
      R"(module(load="imuxsock" SysSock.Use="off") input(type="imuxsock" Socket="/run/syslog"))");
  UseDriver("syslog", {{"syslog-address", "unixgram:///run/syslog"}}, &task_);
  Print("trap 'yes $(printf %0200d 0) | head -2000; echo end >&2' USR1; echo ready");
  ASSERT_TRUE(Arrives("ready"));
  server_->Signal(SIGSTOP);
  kill(View().record.process, SIGUSR1);
  EXPECT_TRUE(TaskLogsShow("end\n"));
  server_->Signal(SIGCONT);
  EXPECT_TRUE(test::Eventually([] { return std::ranges::count(Received(), '\n') >= 2002; }));
}

}  // namespace
}  // namespace swarm::executor_oci

// ExecutorSuite is linked in with the rig's library, but only executor_oci_test runs it.
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(ExecutorSuite);

#include "privileges/labels.h"

#include <gtest/gtest.h>

#include <string>

#include "model/options.h"
#include "privileges/publish_addresses.h"

namespace swarm::privileges {
namespace {

pb::ServiceSpec With(const option::Declaration& label, const std::string& value) {
  pb::ServiceSpec spec;
  label.Set(spec.mutable_annotations()->mutable_labels(), value);
  return spec;
}

TEST(Labels, AServiceWithoutLabelsAsksForNothing) {
  const auto read = ReadLabels(pb::ServiceSpec());
  ASSERT_TRUE(read.ok());
  EXPECT_FALSE(read->privileged || read->gpus);
  EXPECT_TRUE(read->devices.empty() && read->publish_address.empty());
}

TEST(Labels, NetworkModeNoneIsAContainerLabelAndExcludesNetworksAndPorts) {
  EXPECT_FALSE(ReadLabels(With(option::kNetworkMode, "none")).ok());
  pb::ServiceSpec spec;
  auto& labels = *spec.mutable_task()->mutable_container()->mutable_labels();
  option::kNetworkMode.Set(&labels, "host");
  EXPECT_FALSE(ReadLabels(spec).ok());
  option::kNetworkMode.Set(&labels, "none");
  EXPECT_TRUE(ReadLabels(spec).ok());
  spec.mutable_endpoint()->add_ports();
  EXPECT_FALSE(ReadLabels(spec).ok());
  spec.clear_endpoint();
  spec.mutable_task()->add_networks();
  EXPECT_FALSE(ReadLabels(spec).ok());
}

TEST(Labels, DevicesAreWrittenAsForDockerRun) {
  const auto read = ReadLabels(
      With(option::kDevices, "/dev/ttyUSB0:/dev/tty0:rw,/dev/net/tun,/dev/sda:r,/dev/a:/dev/b"));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->devices, (std::vector<Device>{{"/dev/ttyUSB0", "/dev/tty0", "rw"},
                                                {"/dev/net/tun", "/dev/net/tun", "rwm"},
                                                {"/dev/sda", "/dev/sda", "r"},
                                                {"/dev/a", "/dev/b", "rwm"}}));
}

TEST(Labels, MalformedDevicesAreRefused) {
  std::string many = "/dev/a";
  for (int i = 0; i < 100; ++i) many += ",/dev/a";
  for (const std::string& value :
       {std::string("ttyUSB0"), std::string("/dev/../etc/shadow"), std::string("/dev//sda"),
        std::string("/"), std::string("/dev/a:/dev/b:x"), std::string("/dev/a:/dev/b:rr"),
        std::string("/dev/a:/dev/b:rw:c"), std::string("/dev/a,"), std::string("/dev/a:"), many,
        "/dev/" + std::string(300, 'a')}) {
    const Status status = ReadLabels(With(option::kDevices, value)).status();
    EXPECT_EQ(status.code(), Code::kInvalidArgument) << value;
    EXPECT_TRUE(status.message().starts_with("label swarm.devices: ")) << status;
    EXPECT_LT(status.message().size(), 400U);
  }
}

TEST(Labels, Gpus) {
  EXPECT_EQ(ReadLabels(With(option::kGpus, "all"))->gpus, (Gpus{-1, {}}));
  EXPECT_EQ(ReadLabels(With(option::kGpus, "2"))->gpus, (Gpus{2, {}}));
  EXPECT_EQ(ReadLabels(With(option::kGpus, "device=0,GPU-3f"))->gpus, (Gpus{0, {"0", "GPU-3f"}}));
  for (const char* value :
       {"0", "-1", "2x", "some", "device=", "device=0,,1", "9999999999999999999"})
    EXPECT_EQ(ReadLabels(With(option::kGpus, value)).status().code(), Code::kInvalidArgument)
        << value;
}

TEST(Labels, PrivilegedIsTrueOrFalse) {
  EXPECT_TRUE(ReadLabels(With(option::kPrivileged, "true"))->privileged);
  EXPECT_FALSE(ReadLabels(With(option::kPrivileged, "false"))->privileged);
  EXPECT_FALSE(ReadLabels(With(option::kPrivileged, "yes")).ok());
}

TEST(Labels, ServiceLabelsOverrideContainerLabels) {
  pb::ServiceSpec spec = With(option::kPrivileged, "false");
  auto* inner = spec.mutable_task()->mutable_container()->mutable_labels();
  option::kPrivileged.Set(inner, "true");
  option::kGpus.Set(inner, "1");
  EXPECT_FALSE(ReadLabels(spec)->privileged);
  EXPECT_TRUE(ReadLabels(spec)->gpus);
  pb::Task task;
  *task.mutable_spec() = spec.task();
  EXPECT_TRUE(ReadLabels(task)->privileged);
  *task.mutable_service_annotations() = spec.annotations();
  EXPECT_FALSE(ReadLabels(task)->privileged);
}

// For a port in ingress mode, Docker would silently publish on all addresses.
TEST(Labels, APublishAddressNeedsHostMode) {
  pb::ServiceSpec spec = With(option::kPublishAddress, "127.0.0.1");
  auto* port = spec.mutable_endpoint()->add_ports();
  port->set_publish_mode(pb::PortConfig::HOST);
  EXPECT_EQ(ReadLabels(spec)->publish_address, "127.0.0.1");
  port->set_publish_mode(pb::PortConfig::INGRESS);
  EXPECT_NE(ReadLabels(spec).status().message().find("mode=host"), std::string::npos);
  EXPECT_EQ(ReadLabels(With(option::kPublishAddress, "::1"))->publish_address, "::1");
  EXPECT_FALSE(ReadLabels(With(option::kPublishAddress, "localhost")).ok());
}

pb::ServiceSpec WithPorts(const std::string& addresses) {
  pb::ServiceSpec spec = With(option::kPublishAddress, addresses);
  const auto add = [&spec](std::uint32_t published, pb::PortConfig::Protocol protocol) {
    pb::PortConfig* port = spec.mutable_endpoint()->add_ports();
    port->set_target_port(80);
    port->set_published_port(published);
    port->set_protocol(protocol);
    port->set_publish_mode(published == 80 ? pb::PortConfig::INGRESS : pb::PortConfig::HOST);
  };
  for (const std::uint32_t published : {80U, 0U, 8080U, 8081U}) add(published, pb::PortConfig::TCP);
  add(8080, pb::PortConfig::UDP);
  return spec;
}

TEST(Labels, AListGivesEachPortItsAddresses) {
  const std::string list = "8081=10.0.0.1,8080-8081=127.0.0.1,8080/udp=0.0.0.0,:80=::1";
  const pb::ServiceSpec spec = WithPorts(list);
  ASSERT_TRUE(ReadLabels(spec).ok());
  const auto ports = ResolveAddresses(list, spec.endpoint().ports());
  std::vector<std::vector<std::string>> addresses;
  for (const AddressedPort& port : *ports) addresses.push_back(port.addresses);
  EXPECT_EQ(addresses,
            (decltype(addresses){{}, {"::1"}, {"127.0.0.1"}, {"10.0.0.1", "127.0.0.1"}, {}}));
  EXPECT_EQ(FormatAddresses(*ports), list);
}

TEST(Labels, AnIncompleteOrMalformedAddressListIsRefused) {
  const auto error = [](const std::string& list) {
    return ReadLabels(WithPorts(list)).status().message();
  };
  const std::string tcp = ":80=::1,8080-8081=::1";
  EXPECT_NE(error(tcp).find("add 8080/udp=ADDRESS"), std::string::npos);
  EXPECT_NE(error(tcp + ",8080/udp=::1,80=::1").find("mode=host"), std::string::npos);
  for (const char* item :
       {"", "80", "0=::1", "70000=::1", "2-1=::1", "1/ip=::1", "1x=::1", "1=a"}) {
    EXPECT_NE(error(tcp + ",8080/udp=::1," + item).find("is neither an IP address"),
              std::string::npos)
        << item;
  }
  pb::Task task;
  *task.mutable_service_annotations() = WithPorts(tcp).annotations();
  *task.mutable_endpoint()->mutable_ports() = WithPorts(tcp).endpoint().ports();
  EXPECT_FALSE(ReadLabels(task).ok());
}

TEST(Labels, ExecutorsWithoutSupportNameTheRefusedLabel) {
  pb::Task task;
  EXPECT_TRUE(CheckAsksForNothing(task).ok());
  (*task.mutable_service_annotations()->mutable_labels())[std::string(option::kGpus.key)] = "all";
  const Status status = CheckAsksForNothing(task);
  EXPECT_EQ(status.code(), Code::kUnimplemented);
  EXPECT_TRUE(status.message().starts_with("label swarm.gpus: ")) << status;
}

}  // namespace
}  // namespace swarm::privileges

// Prints the interfaces that the product keeps in tables, one fact on each line. See ../README.md.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <iostream>
#include <string>
#include <vector>

namespace swarm::frozen {

template <class... Parts>
void Fact(const Parts&... parts) {
  (std::cout << ... << parts) << '\n';
}

// States the number of required keys as a range, so that a new required key shows up as a narrowing
// and not as a harmless addition.
inline void RequiredKeys(const std::string& map, std::ptrdiff_t count) {
  Fact(map, " number of keys: from ", count, " to 9999");
}

// In the following, `sets` are files that protoc has written with --descriptor_set_out.
using Paths = std::vector<std::string>;

void DescribeProtocol(const Paths& sets);
// The methods of those files that a node may serve.
std::vector<const google::protobuf::MethodDescriptor*> MethodsOfNodes(const Paths& sets);
// "/swarmd.v1.Grants/GetGrant"
std::string MethodPath(const google::protobuf::MethodDescriptor& method);
void DescribeRights(const Paths& sets);
// The sample calls have only the fields that the file `protocol` lists, so that a new field does
// not change their records.
void DescribeAudit(const std::string& protocol, const Paths& sets);

void DescribeCommands();
void DescribeComposeKeys();
void DescribeConfiguration(const Paths& plugin_folders);
void DescribeRoutes();
void DescribeDockerObjects();

}  // namespace swarm::frozen

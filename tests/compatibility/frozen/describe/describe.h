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

// Prints the number of a map's required keys as the lower bound of a range. A new required key then
// narrows the range, which counts as an incompatible change, unlike an added line.
inline void RequiredKeys(const std::string& map, std::ptrdiff_t count) {
  Fact(map, " number of keys: from ", count, " to 9999");
}

// In the following, `sets` are files that protoc has written with --descriptor_set_out.
using Paths = std::vector<std::string>;

void DescribeProtocol(const Paths& sets);
// Returns the rpc methods in `sets` that a node may serve.
std::vector<const google::protobuf::MethodDescriptor*> MethodsOfNodes(const Paths& sets);
// Returns a path such as "/swarmd.v1.Grants/GetGrant".
std::string MethodPath(const google::protobuf::MethodDescriptor& method);
void DescribeRights(const Paths& sets);
// Prints the audit record of a sample call to each method. The calls set only the fields that the
// file `protocol` lists, so that a new field does not change the records.
void DescribeAudit(const std::string& protocol, const Paths& sets);

void DescribeCommands();
void DescribeComposeKeys();
void DescribeConfiguration(const Paths& plugin_folders);
void DescribeRoutes();
void DescribeDockerObjects();

}  // namespace swarm::frozen

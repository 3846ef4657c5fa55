// The single table of the fields whose values must not be shown. Diffs, the audit log, responses to
// viewers and swarmctl's JSON all use it. Plugins mark their secret fields in their .proto files.
// Threading: [any]; pure functions.
#pragma once

#include <google/protobuf/message.h>

#include <string>
#include <vector>

namespace swarm::fields {

enum class Secrecy {
  kPublic,
  kSecret,    // readable only by those who may write the object; never recorded
  kLogin,     // like kSecret, but swarmctl hides it even from administrators
  kUnlisted,  // not in the table, and so treated as kSecret
};

// Numbers, names and IDs are public. A field of a message type is public unless the table lists it,
// but each of its nested fields has its own secrecy.
Secrecy SecrecyOf(const google::protobuf::FieldDescriptor& field);

inline bool IsSecret(const google::protobuf::FieldDescriptor& field) {
  return SecrecyOf(field) != Secrecy::kPublic;
}

// Whether the field is a list of NAME=VALUE. The names in such a list are public.
inline bool IsListOfVariables(const google::protobuf::FieldDescriptor& field) {
  return field.is_repeated() && field.name() == "env";
}

struct NamedValue {
  std::string name;  // of a variable or an option; otherwise empty
  std::string value;
};

// Returns the secret values anywhere in the message, including all fields of type bytes.
std::vector<NamedValue> NamedSecretValues(const google::protobuf::Message& message);
std::vector<std::string> SecretValues(const google::protobuf::Message& message);

// Replaces the secret values of lists and maps by `substitute`, and clears other secret fields.
void HideSecretValues(google::protobuf::Message* message, const std::string& substitute);

}  // namespace swarm::fields

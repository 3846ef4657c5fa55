// The one table of the fields whose values must not be shown. Differences, the audit log, a
// viewer's answers and swarmctl's JSON all ask it. Plugins mark theirs in their .proto files.
// Threading: [any]; pure functions.
#pragma once

#include <google/protobuf/message.h>

#include <string>
#include <vector>

namespace swarm::fields {

enum class Secrecy {
  kPublic,
  kSecret,    // only those who may write the object read it, and no record has it
  kLogin,     // as kSecret, and swarmctl does not print it for an administrator either
  kUnlisted,  // nobody has decided, so it is treated as kSecret
};

// Numbers, names and ids are public. A message is public unless it is listed; its fields decide.
Secrecy SecrecyOf(const google::protobuf::FieldDescriptor& field);

inline bool IsSecret(const google::protobuf::FieldDescriptor& field) {
  return SecrecyOf(field) != Secrecy::kPublic;
}

// A list of NAME=VALUE, whose names are public.
inline bool IsListOfVariables(const google::protobuf::FieldDescriptor& field) {
  return field.is_repeated() && field.name() == "env";
}

struct NamedValue {
  std::string name;  // of a variable or an option; otherwise empty
  std::string value;
};

// The secret values anywhere in the message, and all its bytes.
std::vector<NamedValue> NamedSecretValues(const google::protobuf::Message& message);
std::vector<std::string> SecretValues(const google::protobuf::Message& message);

// Puts `substitute` for the secret values of lists and maps, and clears other secret fields.
void HideSecretValues(google::protobuf::Message* message, const std::string& substitute);

}  // namespace swarm::fields

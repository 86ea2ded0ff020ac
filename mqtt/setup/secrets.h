// The secrets and paths in definitions of sinks and bridges. Pure.
//
// A value can hold a secret in three ways:
// * in clear, if it came by a command. It is stored, but never shown.
// * as config::kHidden, which stands for the value in a node's own file. Paths are always so.
// * as `${secret:NAME}`, which stands for a `[[secret]]` of a node's file.
//
// Invariant: a secret is used only with the *address* for which it was given: the keys that say
// where the connection goes, and how the other side is verified.
#pragma once

#include "mqtt/setup/stored.h"

namespace skald::setup {

/// With kHidden in place of all secrets and paths.
Definition concealed(const Id& id, Definition definition);

/// The definition to store for one that came by a command. kHidden keeps the `present` value.
/// Secrets and paths that `own`, the table of this node's file, has for that address become
/// kHidden. Fails for other paths, and for options that could read a file or redirect a secret.
Result<Definition> admitted(const Id& id, Definition wanted, const State& present,
                            const State& own);

/// Conceals `present`, and then gives it the secrets and paths that `wanted` has in their places.
/// So a comparison of the two tells nothing about the true ones. Returns the keys of those.
Keys assume_secrets(const Id& id, Definition& present, Definition wanted);

/// True if `after` has a secret in clear, and another address than `before`.
bool moves_secret(const Id& id, const Definition& before, const Definition& after);

/// True if the table of this node's file has the address of the stored definition.
bool has_own_address(const Id& id, const Definition& stored, const State& own);

/// Fills in kHidden from `own`, and each `${secret:NAME}`. The error says what this node lacks.
Result<Definition> revealed(const Id& id, Definition stored, const State& own,
                            const std::vector<config::SecretOptions>& secrets);

}  // namespace skald::setup

using Moldau.Client.Admin;

namespace Moldau.Declarative.Planning;

/// <summary>Represents what a step asks of the cluster, so that <c>moldau apply</c> can run the checks of the command that asks the same.</summary>
internal closed record PlannedRequest;

internal sealed record TopicsCreated(IReadOnlyList<NewTopic> Topics) : PlannedRequest;

/// <param name="Topic">The topic.</param>
/// <param name="Changes">The changes of its configs.</param>
/// <param name="Partitions">The new number of partitions; null if it stays.</param>
internal sealed record TopicAltered(string Topic, IReadOnlyList<ConfigChange> Changes, int? Partitions) : PlannedRequest;

internal sealed record TopicDeleted(string Topic) : PlannedRequest;

internal sealed record ConfigsAltered(ConfigResource Resource, IReadOnlyList<ConfigChange> Changes) : PlannedRequest;

internal sealed record QuotaSet(IReadOnlyList<QuotaEntityPart> Entity, IReadOnlyList<string> Keys) : PlannedRequest;

internal sealed record AclsAdded(IReadOnlyList<AclEntry> Entries) : PlannedRequest;

internal sealed record AclsDeleted(IReadOnlyList<AclEntry> Entries) : PlannedRequest;

internal sealed record PasswordSet(string User, bool IsNew) : PlannedRequest;

internal sealed record CredentialsDeleted(IReadOnlyList<ScramUser> Credentials) : PlannedRequest;

namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Represents what a shard asks a node of the cluster, which may be its own. Each kind of question is a record type, whose properties are
/// what the request needs. Questions of one kind to one node are sent together.
/// </summary>
/// <typeparam name="TAnswer">The type of the answer.</typeparam>
public abstract record ShardQuestion<TAnswer>;

using Moldau.Protocol;

namespace Moldau.Coordinators.Runtime;

/// <summary>Represents how something has ended that a shard has asked for.</summary>
/// <param name="Error">NONE, or why there is no value: NETWORK_EXCEPTION if a node did not answer, UNKNOWN_SERVER_ERROR if a computation
/// threw.</param>
/// <param name="Value">The answer or the result.</param>
public readonly record struct Outcome<T>(ErrorCode Error, T? Value);

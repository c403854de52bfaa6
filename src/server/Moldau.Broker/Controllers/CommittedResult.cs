using Moldau.Protocol;

namespace Moldau.Broker.Controllers;

/// <summary>Represents the result of an operation on the controller once its records are committed.</summary>
/// <param name="Error">NONE; NOT_CONTROLLER if this node does not lead the quorum, or lost the leadership before the records were
/// committed; the error of a failed operation.</param>
/// <param name="Response">The response; null unless <paramref name="Error"/> is NONE.</param>
/// <param name="Offset">The offset in the metadata log that the response reflects; -1 unless <paramref name="Error"/> is NONE.</param>
internal readonly record struct CommittedResult<T>(ErrorCode Error, T? Response, long Offset)
    where T : class;

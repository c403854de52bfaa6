using Moldau.Protocol;

namespace Moldau.Coordinators.Runtime;

/// <summary>Identifies a request. The runtime chooses the token, and the shard returns it exactly once in a <see cref="Reply"/>.</summary>
public readonly record struct ReplyToken(long Value);

/// <summary>Represents an answer that can be sent at once.</summary>
/// <param name="Token">The request.</param>
/// <param name="Response">The response, or the part of it that the operation documents.</param>
public readonly record struct Reply(ReplyToken Token, object Response);

/// <summary>Represents an answer that is sent when everything written before it is committed.</summary>
/// <param name="Token">The request.</param>
/// <param name="Response">The answer after the commit.</param>
/// <param name="OnFailure">Creates the answer for a write that failed, from an error that clients of a coordinator know.</param>
internal readonly record struct DeferredReply(ReplyToken Token, object Response, Func<ErrorCode, object> OnFailure);

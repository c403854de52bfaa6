using System.Text.Json.Nodes;
using Moldau.Protocol;

namespace Moldau.Compat.Sequences;

/// <summary>Represents a request of a sequence with both answers.</summary>
/// <param name="Api">The API.</param>
/// <param name="Request">The request as it was made for Moldau, without the fields that have their defaults.</param>
/// <param name="Ours">The answer of Moldau.</param>
/// <param name="Theirs">The answer of Apache Kafka.</param>
internal sealed record Exchange(ApiKey Api, JsonNode Request, JsonNode Ours, JsonNode Theirs)
{
    public ErrorCode? OurError => Error(Ours);

    public ErrorCode? TheirError => Error(Theirs);

    public string? MemberId => (string?)Request["memberId"];

    /// <summary>Gets the epoch of a heartbeat: 0 if the member joins, -1 if it leaves.</summary>
    public long? MemberEpoch => (long?)Request["memberEpoch"];

    /// <summary>Returns whether this is a request of an API that both nodes have accepted.</summary>
    public bool IsAccepted(ApiKey api) => Api == api && OurError == ErrorCode.None && TheirError == ErrorCode.None;

    /// <summary>Returns whether Moldau has answered with a greater number than Apache Kafka.</summary>
    public bool IsOursGreater(string field) => (long)Ours[field]! > (long)Theirs[field]!;

    private static ErrorCode? Error(JsonNode answer) => answer["errorCode"] is { } code ? (ErrorCode)(short)(long)code : null;
}

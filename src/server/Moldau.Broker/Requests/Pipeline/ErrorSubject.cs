using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Names the topic, group or transaction that a client is refused or waits for. Clients look for these with Metadata and FindCoordinator
/// before they use them, and get no further.
/// </summary>
internal static class ErrorSubject
{
    // The longest name of a topic. Clients choose the names.
    private const int NameLength = 249;

    /// <summary>Returns words such as <c>topic orders</c> for the first error of a response; null for other APIs.</summary>
    public static string? Of(RequestContext context, ErrorCode error) =>
        (context.RequestMessage, context.ResponseMessage) switch
        {
            (_, MetadataResponse metadata) => Name("topic", metadata.Topics.FirstOrDefault(each => each.ErrorCode == (short)error)?.Name),
            (FindCoordinatorRequest { KeyType: 0 or 1 } request, FindCoordinatorResponse response) => Name(
                request.KeyType == 0 ? "group" : "transactional id",
                response.Coordinators.FirstOrDefault(each => each.ErrorCode == (short)error)?.Key ?? request.Key
            ),
            (_, CreateTopicsResponse created) => Name("topic", created.Topics.FirstOrDefault(each => each.ErrorCode == (short)error)?.Name),
            (_, DeleteTopicsResponse deleted) => Name(
                "topic",
                deleted.Responses.FirstOrDefault(each => each.ErrorCode == (short)error)?.Name
            ),
            (InitProducerIdRequest request, _) => Name("transactional id", request.TransactionalId),
            (OffsetCommitRequest request, _) => Name("group", request.GroupId),
            _ => null,
        };

    private static string? Name(string kind, string? name) =>
        string.IsNullOrEmpty(name) ? null : $"{kind} {SafeText.OneLine(name, NameLength)}";
}

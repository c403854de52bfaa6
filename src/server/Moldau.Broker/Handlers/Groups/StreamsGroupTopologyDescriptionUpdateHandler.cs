using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// StreamsGroupTopologyDescriptionUpdate (key 93, v0): a member sends the description of its topology (KIP-1331). A Java plugin stores it in Kafka.
/// As a broker of Kafka without a plugin, this node does not ask members for a description, and refuses one with UNSUPPORTED_VERSION.
/// </summary>
internal sealed class StreamsGroupTopologyDescriptionUpdateHandler()
    : ApiHandler<StreamsGroupTopologyDescriptionUpdateRequest, StreamsGroupTopologyDescriptionUpdateResponse>(
        ApiKey.StreamsGroupTopologyDescriptionUpdate,
        0,
        0
    )
{
    protected internal override ValueTask HandleAsync(Context context)
    {
        ErrorCode refusal = context.Check(ResourceType.Group, context.Request.GroupId);
        context.Response.ErrorCode = (short)(refusal == ErrorCode.None ? ErrorCode.UnsupportedVersion : refusal);
        context.Response.ErrorMessage =
            refusal == ErrorCode.None ? "The broker has no streams group topology description plugin configured." : null;
        return ValueTask.CompletedTask;
    }
}

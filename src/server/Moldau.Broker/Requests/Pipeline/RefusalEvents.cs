using Moldau.Broker.Insight;
using Moldau.Broker.Requests.Connections;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Creates the events for members, producers and logins that are refused. They follow from the response, because the handler refuses some
/// requests and the coordinator others, which does not know the user.
/// </summary>
internal static class RefusalEvents
{
    private const string Taken = "another process has taken its instance id";

    /// <summary>Returns the event for a response with an error; null if the error is routine.</summary>
    public static Occurrence? Of(RequestContext context, ErrorCode error) =>
        error is ErrorCode.SaslAuthenticationFailed or ErrorCode.UnsupportedSaslMechanism
            ? OfLogin(context)
            : OfClient(context, error)?.By(context.Access, context.ClientId);

    /// <summary>Returns why the bytes of a client were no request that is served; null for other failures of a connection.</summary>
    public static string? OfFrame(Exception cause, bool hasValidRequest, ListenerKind listener) =>
        cause switch
        {
            InvalidFrameException { IsTls: false } large when hasValidRequest =>
                $"a request is larger than {large.MaxBytes} bytes; raise socket.request.max.bytes, or lower max.request.size on the client",
            InvalidFrameException { IsTls: false } =>
                "its first bytes are no Kafka request within socket.request.max.bytes; point HTTP clients and health checks at another port",
            RefusedRequestException { NeedsLogin: false } => listener == ListenerKind.Controller
                ? $"{cause.Message}; this is the listener of the controller, and clients need that of a broker"
                : $"{cause.Message}; upgrade the client, or remove its setting that pins an old protocol version",
            _ => null,
        };

    // Before a login, the access of a connection has neither a user nor an address.
    private static Occurrence OfLogin(RequestContext context) =>
        EventCatalog
            .LoginRefused.Of(context.ClientId ?? "")
            .With(EventField.Client, context.ClientId ?? "")
            .With(EventField.Address, context.Connection.RemoteAddress?.ToString() ?? "")
            .With(EventField.Reason, ReasonOfLogin(context));

    private static string? ReasonOfLogin(RequestContext context) =>
        (context.RequestMessage, context.ResponseMessage) switch
        {
            (SaslHandshakeRequest asked, SaslHandshakeResponse offered) =>
                $"its sasl.mechanism is {asked.Mechanism}, and the listener offers {string.Join(", ", offered.Mechanisms)}",
            (_, var response) => (response as SaslAuthenticateResponse)?.ErrorMessage?.TrimEnd('.'),
        };

    private static Occurrence? OfClient(RequestContext context, ErrorCode error) =>
        error is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch ? OfProducer(context.RequestMessage, context.Version)
        : KeepsMemberOut(error) ? OfMember(context, error)?.With(EventField.Error, error.KafkaName())
        : null;

    // Clients handle other errors by themselves: they join again, or look for the coordinator.
    private static bool KeepsMemberOut(ErrorCode error) =>
        error
            is ErrorCode.GroupMaxSizeReached
                or ErrorCode.InconsistentGroupProtocol
                or ErrorCode.InvalidSessionTimeout
                or ErrorCode.InvalidGroupId
                or ErrorCode.GroupIdNotFound
                or ErrorCode.FencedInstanceId
                or ErrorCode.UnreleasedInstanceId
                or ErrorCode.UnsupportedAssignor
                or ErrorCode.UnsupportedVersion
                or ErrorCode.InvalidRegularExpression
                or ErrorCode.InvalidRequest
                or ErrorCode.StreamsInvalidTopology
                or ErrorCode.StreamsInvalidTopologyEpoch
                or ErrorCode.GroupAuthorizationFailed
                or ErrorCode.TopicAuthorizationFailed;

    // A member that cannot leave, which is what a negative epoch asks for, has no problem. Nor has a process that has died while its request
    // was parked, and is fenced by its own restart.
    private static Occurrence? OfMember(RequestContext context, ErrorCode error)
    {
        bool isFenced = error == ErrorCode.FencedInstanceId;
        return (context.RequestMessage, context.ResponseMessage) switch
        {
            _ when isFenced && context.Connection.HasClientLeft => null,
            (JoinGroupRequest join, _) => Refused(join.GroupId, ReasonOfJoin(join, error), join.GroupInstanceId),
            (SyncGroupRequest sync, _) when isFenced => Refused(sync.GroupId, Taken, sync.GroupInstanceId),
            (HeartbeatRequest beat, _) when isFenced => Refused(beat.GroupId, Taken, beat.GroupInstanceId),
            (OffsetCommitRequest commit, _) when isFenced => Refused(commit.GroupId, Taken, commit.GroupInstanceId),
            (TxnOffsetCommitRequest commit, _) when isFenced => Refused(commit.GroupId, Taken, commit.GroupInstanceId),
            (ConsumerGroupHeartbeatRequest { MemberEpoch: >= 0 } beat, ConsumerGroupHeartbeatResponse answer) => Refused(
                beat.GroupId,
                answer.ErrorMessage,
                beat.InstanceId
            ),
            (ShareGroupHeartbeatRequest { MemberEpoch: >= 0 } beat, ShareGroupHeartbeatResponse answer) => Refused(
                beat.GroupId,
                answer.ErrorMessage
            ),
            (StreamsGroupHeartbeatRequest { MemberEpoch: >= 0 } beat, StreamsGroupHeartbeatResponse answer) => Refused(
                beat.GroupId,
                answer.ErrorMessage,
                beat.InstanceId,
                IsAboutTopology(error, answer.ErrorMessage) ? EventCatalog.TopologyRefused : null
            ),
            _ => null,
        };
    }

    private static string? ReasonOfJoin(JoinGroupRequest join, ErrorCode error) =>
        error switch
        {
            ErrorCode.FencedInstanceId => Taken,
            ErrorCode.InvalidSessionTimeout =>
                $"its session.timeout.ms of {join.SessionTimeoutMs} is outside of group.min.session.timeout.ms and group.max.session.timeout.ms",
            ErrorCode.InconsistentGroupProtocol =>
                $"it is of the type {join.ProtocolType} and offers {EventText.ListOf(join.Protocols, static each => each.Name)}, which does not fit the group",
            _ => null,
        };

    // Kafka refuses a topology that differs from the group's with INVALID_REQUEST.
    private static bool IsAboutTopology(ErrorCode error, string? message) =>
        error is ErrorCode.StreamsInvalidTopology or ErrorCode.StreamsInvalidTopologyEpoch
        || (error == ErrorCode.InvalidRequest && message?.Contains("topology", StringComparison.OrdinalIgnoreCase) == true);

    private static Occurrence Refused(string groupId, string? reason, string? instance = null, EventKind? kind = null) =>
        (kind ?? EventCatalog.MemberRefused).Of(groupId).With(EventField.Instance, instance).With(EventField.Reason, reason?.TrimEnd('.'));

    // From v4 on, AddPartitionsToTxn is sent by brokers, which pass the error on to the producer.
    private static Occurrence? OfProducer(IMessage request, short version) =>
        request switch
        {
            ProduceRequest { TransactionalId: { } id } => Fenced(id, null, null),
            InitProducerIdRequest { TransactionalId: { } id } init => Fenced(id, init.ProducerId, init.ProducerEpoch),
            AddPartitionsToTxnRequest add when version <= 3 => Fenced(
                add.V3AndBelowTransactionalId,
                add.V3AndBelowProducerId,
                add.V3AndBelowProducerEpoch
            ),
            AddOffsetsToTxnRequest add => Fenced(add.TransactionalId, add.ProducerId, add.ProducerEpoch),
            TxnOffsetCommitRequest commit => Fenced(commit.TransactionalId, commit.ProducerId, commit.ProducerEpoch),
            EndTxnRequest end => Fenced(end.TransactionalId, end.ProducerId, end.ProducerEpoch),
            _ => null,
        };

    private static Occurrence Fenced(string transactionalId, long? producer, short? epoch) =>
        EventCatalog
            .ProducerFenced.Of(transactionalId)
            .With(EventField.ProducerId, producer)
            .With(EventField.Epoch, epoch)
            .With(EventField.Reason, "it goes on after it was replaced, or after its transaction has timed out");
}

using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using Moldau.Broker.Insight;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Security.Quotas;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Records the errors, pauses and refused records of requests for their clients, and as events. A request without any of them costs a pass
/// over the error codes of its response. Thread-safe.
/// </summary>
internal sealed class RequestOutcomes(ClientTable clients, EventLog events)
{
    [ThreadStatic]
    private static List<short>? errorCodes;

    public ClientTable Clients => clients;

    /// <summary>Records a request whose response is complete.</summary>
    public void Completed(RequestContext context, int throttleMs)
    {
        if (throttleMs > 0)
            Throttled(context, throttleMs);
        if (FirstError(context) is not ErrorCode.None and var error)
        {
            context.Connection.Usage?.Account.Failed(
                context.Handler.Name,
                error.KafkaName(),
                ErrorSubject.Of(context, error),
                clients.NowMs
            );
            if (RefusalEvents.Of(context, error) is { } refusal)
                events.Add(refusal);
        }

        Changed(context);
    }

    /// <summary>Records what a request whose response is complete has changed.</summary>
    public void Changed(RequestContext context)
    {
        if (!ChangeEvents.Concerns(context.Handler.Key))
            return;
        foreach (Occurrence change in ChangeEvents.Of(context))
            events.Add(change.By(context.Access, context.ClientId));
    }

    /// <summary>Records a batch that a partition has refused.</summary>
    /// <param name="context">The request, which is being handled.</param>
    /// <param name="partition">The number of the partition.</param>
    /// <param name="refusal">The batch and the reason; the time is added here.</param>
    public void Refused(RequestContext context, int partition, RecordRefusal refusal)
    {
        Occurrence occurrence = EventCatalog
            .RecordsRefused.Of(refusal.Topic)
            .With(EventField.Partition, partition)
            .With(EventField.Records, refusal.Records)
            .With(EventField.Bytes, refusal.Bytes)
            .With(EventField.Error, refusal.Error)
            .With(EventField.Reason, refusal.Reason)
            .With(EventField.Setting, refusal.Setting)
            .With(EventField.Limit, refusal.Limit);
        events.Add(occurrence.By(context.Access, context.ClientId));
        if (context.Connection.Usage is not { } usage)
            return;
        usage.Refused(refusal.Topic, refusal.Records);
        // The event has cut the texts.
        string? reason = occurrence.Fields.GetValueOrDefault(EventField.Reason);
        usage.Account.Refused(refusal with { Topic = occurrence.Subject, Reason = reason, LastMs = clients.NowMs });
    }

    /// <summary>Records a connection that is closed without an answer that tells its client why.</summary>
    public void Refused(string listener, EndPoint remote, string reason)
    {
        IPAddress? address = (remote as IPEndPoint)?.Address;
        events.Add(
            EventCatalog
                .ConnectionRefused.Of($"{(address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)}")
                .With(EventField.Listener, listener)
                .With(EventField.Reason, reason.TrimEnd('.'))
        );
    }

    private static ErrorCode FirstError(RequestContext context)
    {
        List<short> codes = errorCodes ??= [];
        codes.Clear();
        context.ResponseMessage.CollectErrors(context.Version, codes);
        int first = CollectionsMarshal.AsSpan(codes).IndexOfAnyExcept((short)ErrorCode.None);
        return first < 0 ? ErrorCode.None : (ErrorCode)codes[first];
    }

    private void Throttled(RequestContext context, int throttleMs)
    {
        // A pause that no quota of this node has asked for is the controller's.
        (string quota, double? limit) =
            context.Pause is { } pause && pause.Ms >= throttleMs ? (pause.Quota, pause.Limit) : (QuotaNames.ControllerMutationRate, null);
        context.Connection.Usage?.Account.Throttled(quota, limit, throttleMs, clients.NowMs);
        events.Add(
            EventCatalog
                .ClientThrottled.Of(context.ClientId ?? "")
                .With(EventField.DurationMs, throttleMs)
                .With(EventField.Setting, quota)
                .With(EventField.Limit, limit?.ToString(CultureInfo.InvariantCulture))
                .By(context.Access, context.ClientId)
        );
    }
}

using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Groups.Heartbeats;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Client.Sharing;

/// <summary>
/// Sends the requests of a share consumer to the leader of some of its partitions, one at a time and on a connection of their own: the
/// leader ends the session when its connection is closed. Guarded by the lock of the <see cref="ShareFetcher"/>, except that requests run
/// in the background.
/// </summary>
internal sealed class ShareLeader(
    BrokerEndpoint broker,
    Cluster cluster,
    ShareConsumerOptions options,
    string memberId,
    int owner,
    AcknowledgementFailures failures
)
{
    /// <summary>The first version of ShareAcknowledge that renews locks (KIP-1222).</summary>
    private const short FirstVersionWithRenewals = 2;

    private readonly Backoff backoff = cluster.Retries.NewBackoff();
    private PendingAcknowledgements pending = new();
    private long? acknowledgedAt;
    private bool hasJustRenewed;

    /// <summary>Gets or sets the address of the leader.</summary>
    public BrokerEndpoint Broker { get; set; } = broker;

    public ShareSession Session { get; } = new(options.GroupId, memberId);

    /// <summary>Gets whether a request is in progress, or its response has not been read.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>Gets whether the request in progress acquires records.</summary>
    public bool IsFetching { get; private set; }

    /// <summary>Gets when records were requested for the last time, as a timestamp of the clock.</summary>
    public long FetchedAt { get; private set; }

    /// <summary>Gets whether acknowledgements were not sent yet, or have no response.</summary>
    public bool HasAcknowledgements => !pending.IsEmpty || IsAcknowledging;

    /// <summary>
    /// Gets whether acknowledgements have to be sent before the next fetch. The first ones after a pause are sent at once, because the
    /// caller may need most of the lock's time for each record.
    /// </summary>
    public bool IsDue =>
        !pending.IsEmpty && (acknowledgedAt is not { } last || cluster.Scheduler.Time.GetElapsedTime(last) > Limits.AcknowledgementDelay);

    /// <summary>Gets whether the leader can renew locks. Known after the first fetch.</summary>
    public bool CanRenew { get; private set; }

    /// <summary>Gets whether the next request may be a renewal. Acknowledgements do not wait for two of them.</summary>
    public bool MayRenew => CanRenew && (pending.IsEmpty || !hasJustRenewed);

    /// <summary>Gets when the next request may be sent after a failure, as a timestamp of the clock.</summary>
    public long NotBefore { get; private set; }

    private bool IsAcknowledging { get; set; }

    /// <summary>Acknowledges an offset with the next request.</summary>
    public void Acknowledge(TopicIdPartition partition, long offset, sbyte type, string? cause) =>
        pending.Add(partition, offset, type, cluster.Scheduler.Time.GetTimestamp(), cause);

    /// <summary>Sends the acknowledgements of a partition again with the next request.</summary>
    public void Repeat(TopicIdPartition partition, PendingAcknowledgements sent) => pending.Repeat(partition, sent);

    /// <summary>Notes that an acknowledgement cannot be sent.</summary>
    public void NoteRefusal(TopicPartition partition, ErrorCode reason) => failures.Add(partition, reason);

    /// <summary>Sends the next request.</summary>
    /// <param name="wanted">The partitions to fetch; null to send acknowledgements only.</param>
    /// <param name="wait">How long the leader may wait for records.</param>
    /// <returns>The result; null if there is nothing to send.</returns>
    public Task<ShareResult>? Send(IReadOnlySet<TopicIdPartition>? wanted, TimeSpan wait)
    {
        Invariant.That(!IsBusy);
        // A fetch cannot renew locks without giving up its records, nor acknowledge those of partitions that it does not fetch.
        bool isAlone = wanted is null || pending.HasRenewals || !pending.Partitions.All(wanted.Contains);
        if (!pending.IsEmpty && isAlone)
            return Acknowledge(Take(), isLast: false);
        return wanted is { Count: > 0 } ? Fetch(wanted, wait) : null;
    }

    /// <summary>Sends the acknowledgements and ends the session, so that the leader releases all other records.</summary>
    public Task<ShareResult> EndSession() => Acknowledge(Take(), isLast: true);

    /// <summary>
    /// Renews the locks of records that are not acknowledged yet. The request has no other acknowledgements, because a leader refuses all
    /// of a partition together.
    /// </summary>
    public async Task<ShareResult> RenewAsync(IReadOnlyList<AcquiredPartition> due)
    {
        Invariant.That(!IsBusy && CanRenew);
        IsBusy = hasJustRenewed = true;
        long now = cluster.Scheduler.Time.GetTimestamp();
        var renewals = new PendingAcknowledgements();
        foreach (AcquiredPartition partition in due)
        {
            foreach (long offset in partition.Kept)
                renewals.Add(partition.Id, offset, (sbyte)Acknowledgement.Renew, now);
        }

        return await Acknowledge(renewals, isLast: false) with
        {
            Renewed = due,
            SentAt = now,
        };
    }

    /// <summary>Ends a request after its result was read.</summary>
    /// <param name="isSessionLost">Whether the leader has, or may have, ended the session.</param>
    /// <param name="isFailed">Whether the next request has to wait.</param>
    /// <returns>The acknowledgements that were not sent in the session, and cannot be sent in another one.</returns>
    public PendingAcknowledgements Complete(bool isSessionLost, bool isFailed)
    {
        IsBusy = false;
        IsAcknowledging = false;
        IsFetching = false;
        var unsent = new PendingAcknowledgements();
        if (isSessionLost)
        {
            Session.Restart();
            (unsent, pending) = (pending, unsent);
        }
        else
        {
            Session.Continue();
        }

        if (isFailed)
        {
            TimeProvider time = cluster.Scheduler.Time;
            NotBefore = time.GetTimestamp() + (long)(backoff.Next().TotalSeconds * time.TimestampFrequency);
            return unsent;
        }

        NotBefore = 0;
        backoff.Reset();
        return unsent;
    }

    private Task<ShareResult> Fetch(IReadOnlySet<TopicIdPartition> wanted, TimeSpan wait)
    {
        var request = new ShareFetchRequest
        {
            MaxWaitMs = (int)wait.TotalMilliseconds,
            MinBytes = options.FetchBytesMin,
            MaxBytes = options.FetchBytesMax,
            MaxRecords = options.PollRecordsMax,
            BatchSize = options.PollRecordsMax,
            ShareAcquireMode = (sbyte)options.AcquireMode,
        };
        PendingAcknowledgements sent = Take();
        IsFetching = true;
        FetchedAt = cluster.Scheduler.Time.GetTimestamp();
        Session.Fill(request, wanted, sent);
        return RunAsync(sent, async connection =>
        {
            CanRenew = connection.VersionOf(ApiKey.ShareAcknowledge) >= FirstVersionWithRenewals;
            ShareFetchResponse response = await connection.SendAsync(request, cluster.Options.RequestTimeout + wait);
            return new ShareResult(this, sent) { Error = (ErrorCode)response.ErrorCode, Fetched = response };
        });
    }

    private Task<ShareResult> Acknowledge(PendingAcknowledgements sent, bool isLast)
    {
        var request = new ShareAcknowledgeRequest();
        Session.Fill(request, sent, isLast);
        return RunAsync(sent, async connection =>
        {
            short version = connection.VersionOf(
                ApiKey.ShareAcknowledge,
                lowest: request.IsRenewAck ? FirstVersionWithRenewals : (short)0,
                short.MaxValue
            );
            ShareAcknowledgeResponse response = await connection.SendAsync(request, version: version);
            return new ShareResult(this, sent)
            {
                Error = (ErrorCode)response.ErrorCode,
                Acknowledged = response,
                IsLast = isLast,
            };
        });
    }

    private PendingAcknowledgements Take()
    {
        PendingAcknowledgements sent = pending;
        pending = new PendingAcknowledgements();
        IsBusy = true;
        hasJustRenewed = false;
        IsAcknowledging = !sent.IsEmpty;
        if (IsAcknowledging)
            acknowledgedAt = cluster.Scheduler.Time.GetTimestamp();
        return sent;
    }

    private async Task<ShareResult> RunAsync(PendingAcknowledgements sent, Func<KafkaConnection, Task<ShareResult>> send)
    {
        try
        {
            return await send(await cluster.Links.ConnectAsync(Broker, LinkPurpose.Fetch, owner, CancellationToken.None));
        }
        catch (Exception e)
        {
            KafkaException failure = KafkaException.ToCaller(e, "a request to the leader of a share group");
            return new ShareResult(this, sent) { Error = failure.Code, Failure = failure };
        }
    }
}

/// <summary>Represents the result of a request to a leader.</summary>
/// <param name="Leader">The leader.</param>
/// <param name="Sent">The acknowledgements in the request.</param>
internal sealed record ShareResult(ShareLeader Leader, PendingAcknowledgements Sent)
{
    /// <summary>Gets the error code of the whole request.</summary>
    public ErrorCode Error { get; init; }

    /// <summary>Gets the exception, if there was no response.</summary>
    public KafkaException? Failure { get; init; }

    /// <summary>Gets the response to a fetch.</summary>
    public ShareFetchResponse? Fetched { get; init; }

    /// <summary>Gets the response to a request with acknowledgements only.</summary>
    public ShareAcknowledgeResponse? Acknowledged { get; init; }

    /// <summary>Gets whether the request has ended the session.</summary>
    public bool IsLast { get; init; }

    /// <summary>Gets the records whose locks the request renews for the client itself; null for a request of the caller.</summary>
    public IReadOnlyList<AcquiredPartition>? Renewed { get; init; }

    /// <summary>Gets when locks were renewed, as a timestamp of the clock.</summary>
    public long SentAt { get; init; }

    /// <summary>Gets or sets when the locks of fetched records have begun, as a timestamp of the clock.</summary>
    public long AcquiredAt { get; set; }
}

using System.Globalization;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Groups.Watching;

/// <summary>
/// Watches the members of all groups on the wire, and compares each answer with what was promised before. So it sees the shipped client and
/// plain requests alike.
/// </summary>
/// <param name="lines">Gets the messages as text, for people; null for none.</param>
/// <param name="time">The clock of the world.</param>
internal sealed class GroupsWatch(Action<string>? lines, TimeProvider time) : IMessageWatch
{
    private readonly SortedDictionary<string, MembershipWatch> members = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, OffsetsWatch> offsets = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource<BrokenPromiseException> failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ShareWatch? sharing;

    /// <summary>Called after an answer that a node must not forget.</summary>
    public event Action? Promised;

    /// <summary>Gets a task that ends with the first broken promise. Clients would take an exception for a failure of their connection.</summary>
    public Task<BrokenPromiseException> Failure => failure.Task;

    /// <summary>Adds a group whose partitions or tasks have one owner each.</summary>
    public MembershipWatch AddExclusive(string group)
    {
        var watch = new MembershipWatch(group, isExclusive: true, time);
        members.Add(group, watch);
        // Only source topics have offsets, and the first subtopology reads them.
        offsets.Add(
            group,
            new OffsetsWatch(group, (client, partition) =>
                watch.Owns(client, partition.ToString(CultureInfo.InvariantCulture))
                || watch.Owns(client, string.Create(CultureInfo.InvariantCulture, $"{StreamsThread.Reading}_{partition}"))
            )
        );
        return watch;
    }

    /// <summary>Adds a share group.</summary>
    public MembershipWatch AddShared(string group, string topic, ShareLedger ledger, Func<string, int, bool> leads)
    {
        var watch = new MembershipWatch(group, isExclusive: false, time);
        members.Add(group, watch);
        sharing = new ShareWatch(ledger, topic, leads);
        return watch;
    }

    /// <summary>A client has crashed.</summary>
    public void Ended(string client) => sharing?.Ended(client);

    public bool Watches(ApiKey key) =>
        key
            is ApiKey.ConsumerGroupHeartbeat
                or ApiKey.ShareGroupHeartbeat
                or ApiKey.StreamsGroupHeartbeat
                or ApiKey.JoinGroup
                or ApiKey.SyncGroup
                or ApiKey.LeaveGroup
                or ApiKey.OffsetCommit
                or ApiKey.OffsetFetch
                or ApiKey.ShareFetch
                or ApiKey.ShareAcknowledge;

    public void Asked(Exchange exchange) =>
        Try(() =>
        {
            lines?.Invoke(
                $"{exchange.Client} asks {exchange.Node} {exchange.Request.Key} {exchange.Request.ToJson(exchange.Version).ToJsonString()}"
            );
            if (HeartbeatReader.Read(exchange) is var (group, beat))
                exchange.Known = (members[group], beat, members[group].Asked(beat));
            switch (exchange.Request)
            {
                case OffsetCommitRequest commit:
                    offsets[commit.GroupId].Asked(exchange, commit);
                    break;
                case OffsetFetchRequest fetch:
                    offsets[fetch.Groups[0].GroupId].Asked(exchange, fetch);
                    break;
                case ShareFetchRequest fetch:
                    sharing!.Asked(exchange, fetch);
                    break;
                case ShareAcknowledgeRequest acknowledge:
                    sharing!.Asked(exchange, acknowledge);
                    break;
            }
        });

    public void Answered(Exchange exchange, IResponse response) =>
        Try(() =>
        {
            lines?.Invoke(
                $"{exchange.Client} hears from {exchange.Node} {response.Key} {response.ToJson(exchange.Version).ToJsonString()}"
            );
            if (Read(exchange, response))
                Promised?.Invoke();
        });

    private bool Read(Exchange exchange, IResponse response)
    {
        switch (response)
        {
            case OffsetCommitResponse commit:
                return offsets[((OffsetCommitRequest)exchange.Request).GroupId].Answered(exchange, commit);
            case OffsetFetchResponse fetch:
                offsets[((OffsetFetchRequest)exchange.Request).Groups[0].GroupId].Answered(exchange, fetch);
                return false;
            case ShareFetchResponse fetch:
                return sharing!.Answered(exchange, fetch);
            case ShareAcknowledgeResponse acknowledge:
                return sharing!.Answered(exchange, acknowledge);
            default:
                var (group, beat, member) = ((MembershipWatch, Beat, object?))exchange.Known!;
                BeatAnswer answer = HeartbeatReader.Read(exchange, response);
                group.Answered(beat, member, answer);
                return answer.Assigned is not null;
        }
    }

    private void Try(Action work)
    {
        try
        {
            work();
        }
        catch (BrokenPromiseException broken)
        {
            failure.TrySetResult(broken);
        }
    }
}

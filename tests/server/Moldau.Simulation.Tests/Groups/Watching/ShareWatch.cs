using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Groups.Watching;

/// <summary>Follows the records of a share group by what its members are given, and what they say of it.</summary>
/// <param name="ledger">The records.</param>
/// <param name="topic">The topic of the group.</param>
/// <param name="leads">
/// Returns whether a machine leads a partition. A former leader that is cut off delivers records that its successor has ended, as in Kafka. Its
/// deliveries count towards the limit, because it can save them until its successor has read the state.
/// </param>
internal sealed class ShareWatch(ShareLedger ledger, string topic, Func<string, int, bool> leads)
{
    private const sbyte Accept = 1,
        Reject = 3;

    private readonly SortedSet<(string Client, string Node)> open = []; // one request at a time between each two

    /// <summary>A client has crashed, and hears no answer any more.</summary>
    public void Ended(string client) => ledger.LostFetches += open.RemoveWhere(each => each.Client == client);

    public void Asked(Exchange exchange, ShareFetchRequest request)
    {
        if (!open.Add((exchange.Client, exchange.Node)))
            ledger.LostFetches++;
        exchange.Known = Begin(
            request
                .Topics.SelectMany(static each => each.Partitions)
                .SelectMany(static partition =>
                    partition.AcknowledgementBatches.Select(batch =>
                        (partition.PartitionIndex, batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes)
                    )
                )
        );
    }

    public void Asked(Exchange exchange, ShareAcknowledgeRequest request) =>
        exchange.Known = Begin(
            request
                .Topics.SelectMany(static each => each.Partitions)
                .SelectMany(static partition =>
                    partition.AcknowledgementBatches.Select(batch =>
                        (partition.PartitionIndex, batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes)
                    )
                )
        );

    /// <summary>Reads an answer, and returns whether something was promised in it.</summary>
    public bool Answered(Exchange exchange, ShareFetchResponse response)
    {
        open.Remove((exchange.Client, exchange.Node));
        var asked = (Decisions)exchange.Known!;
        if (response.ErrorCode != 0)
            return false;
        var partitions = response.Responses.SelectMany(static each => each.Partitions).ToList();
        bool promises = End(asked, Refused(partitions.Select(static each => (each.PartitionIndex, each.AcknowledgeErrorCode))));
        string member = ((ShareFetchRequest)exchange.Request).MemberId!;
        foreach (ShareFetchResponse.PartitionData partition in partitions)
        {
            long? moment = leads(exchange.Node, partition.PartitionIndex) ? asked.Moment : null;
            foreach (var range in partition.AcquiredRecords)
            {
                for (long offset = range.FirstOffset; offset <= range.LastOffset; offset++)
                    ledger.Deliver(new Partition(topic, partition.PartitionIndex), offset, member, range.DeliveryCount, moment);
            }
        }

        return promises;
    }

    /// <summary>Reads an answer, and returns whether something was promised in it.</summary>
    public bool Answered(Exchange exchange, ShareAcknowledgeResponse response) =>
        response.ErrorCode == 0
        && End(
            (Decisions)exchange.Known!,
            Refused(
                response.Responses.SelectMany(static each => each.Partitions).Select(static each => (each.PartitionIndex, each.ErrorCode))
            )
        );

    private Decisions Begin(IEnumerable<(int Partition, long First, long Last, MessageArray<sbyte> Types)> batches)
    {
        var decisions = new Decisions(ledger.Now(), []);
        foreach ((int partition, long first, long last, MessageArray<sbyte> types) in batches)
        {
            for (long offset = first; offset <= last; offset++)
            {
                sbyte type = types[types.Count == 1 ? 0 : (int)(offset - first)];
                if (type is not (Accept or Reject))
                    continue;
                ledger.Begin(new Partition(topic, partition), offset);
                decisions.Records.Add((partition, offset, type));
            }
        }

        return decisions;
    }

    private bool End(Decisions decisions, HashSet<int> refused)
    {
        bool promises = false;
        foreach ((int partition, long offset, sbyte type) in decisions.Records.Where(each => !refused.Contains(each.Partition)))
        {
            ledger.End(new Partition(topic, partition), offset, type == Accept ? "its acceptance" : "its rejection");
            promises = true;
        }

        return promises;
    }

    private static HashSet<int> Refused(IEnumerable<(int Partition, short Error)> answers) =>
        [.. answers.Where(static answer => answer.Error != (short)ErrorCode.None).Select(static answer => answer.Partition)];

    /// <summary>The records that a request is to end, and when it was sent.</summary>
    private sealed record Decisions(long Moment, List<(int Partition, long Offset, sbyte Type)> Records);
}

using Moldau.Broker.Recovery.Refills;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol.Messages;

namespace Moldau.Commands.Topics;

/// <summary>Waits until the leaders of a restored topic have filled its partitions.</summary>
internal static class RestoreWait
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250),
        ProgressInterval = TimeSpan.FromSeconds(5);

    /// <summary>Returns a sentence for each partition that lacks records, or may; null if the topic is deleted meanwhile.</summary>
    public static async Task<string[]?> RunAsync(Session session, TopicCreation topic)
    {
        SortedDictionary<int, PartitionRefill> known = [];
        for (long shown = session.Time.GetTimestamp(); ; await Task.Delay(Poll, session.Time, session.Cancellation))
        {
            SortedDictionary<int, RefillReport?> reports = await RefillReports.ReadAsync(session, topic.Id);
            if (reports.Where(static each => each.Value is null).Select(static each => each.Key).ToArray() is [var silent, ..])
            {
                Console.Error.WriteLine(
                    $"Not waiting for the records: broker {silent} does not report its progress. Its log has the result."
                );
                return [];
            }

            Merge(known, reports.Values.SelectMany(static report => report!.Value.Refills));
            int ended = known.Values.Count(static each => each.State != (sbyte)RefillState.Running);
            if (ended >= topic.Partitions)
                return [.. known.Values.Select(each => GapOf(topic.Name, each)).OfType<string>()];
            if (session.Time.GetElapsedTime(shown) < ProgressInterval)
                continue;
            // Not at once: brokers learn of the new topic a moment after the controller has answered.
            if (reports.Count > 0 && !reports.Values.Any(static report => report!.Value.HasTopic))
                return null;
            shown = session.Time.GetTimestamp();
            string? failure = known
                .Values.FirstOrDefault(static each => each is { State: (sbyte)RefillState.Running, Problem: not null })
                .Problem;
            Console.Error.WriteLine(
                Terminal.Printable(
                    $"{ended} of {Numbers.Count(topic.Partitions, "partition", "is", "are")} restored{(failure is null ? "" : $"; retrying: {failure}")}"
                )
            );
        }
    }

    // A result stays known when its broker restarts.
    private static void Merge(SortedDictionary<int, PartitionRefill> known, IEnumerable<PartitionRefill> reported)
    {
        foreach (PartitionRefill each in reported.OrderBy(static each => each.State))
        {
            if (known.GetValueOrDefault(each.Partition).State != (sbyte)RefillState.Done)
                known[each.Partition] = each;
        }
    }

    private static string? GapOf(string topic, PartitionRefill refill) =>
        refill.State == (sbyte)RefillState.Done
            ? refill.Problem
            : $"{topic}-{refill.Partition} is served, but the broker that has filled it has stopped since. "
                + "Its log tells whether records are missing (event 4709).";
}

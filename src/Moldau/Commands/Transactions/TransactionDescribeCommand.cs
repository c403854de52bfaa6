using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Transactions;

/// <summary><c>moldau transaction describe</c>.</summary>
internal static class TransactionDescribeCommand
{
    private static readonly Argument<string> Id = new("ID") { Description = "The transactional id." };

    public static Command Create() =>
        Session
            .SetAction(new Command("describe", "Show the last transaction of a transactional id, and its partitions.") { Id }, RunAsync)
            .WithExamples("moldau transaction describe orders-1");

    private static async Task<int> RunAsync(Session session)
    {
        TransactionDescription found = await session.Admin.Transactions.DescribeAsync(session.Parsed.GetValue(Id)!, session.Cancellation);
        var partitions = new Listing(new("Topic", "topic"), new("Partition", "partition", true));
        foreach (TopicPartition partition in found.Partitions)
            partitions.Add(partition.Topic, partition.Partition);
        long? openMs = found.StartedAt is { } start ? (long)(session.Time.GetUtcNow() - start).TotalMilliseconds : null;
        if (session.Json)
        {
            JsonText.Write(
                new JsonObject
                {
                    ["transactionalId"] = found.Id,
                    ["state"] = found.State,
                    ["coordinator"] = found.Coordinator,
                    ["producerId"] = found.ProducerId,
                    ["producerEpoch"] = found.ProducerEpoch,
                    ["timeoutMs"] = (long)found.Timeout.TotalMilliseconds,
                    ["startTimestamp"] = found.StartedAt?.ToUnixTimeMilliseconds(),
                    ["openMs"] = openMs,
                    ["partitions"] = partitions.ToJson(),
                }
            );
            return ExitCode.Success;
        }

        string age = openMs is { } open ? $"  open for {open / 1000} s of {found.Timeout.TotalSeconds:0} s" : "";
        Console.Out.WriteLine(
            Terminal.Printable(
                $"Transactional id {found.Id}  {found.State}  producer {found.ProducerId} epoch {found.ProducerEpoch}  coordinator {found.Coordinator}{age}"
            )
        );
        if (partitions.Count > 0)
            partitions.WriteText();
        return ExitCode.Success;
    }
}

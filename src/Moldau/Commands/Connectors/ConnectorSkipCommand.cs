using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Operations.Connectors;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Connectors;

/// <summary><c>moldau connector skip</c>.</summary>
internal static class ConnectorSkipCommand
{
    private static readonly Argument<string> Topic = new("TOPIC") { Description = "The topic of the record." };
    private static readonly Argument<int> Partition = new("PARTITION") { Description = "The partition of the record." };
    private static readonly Argument<long> Offset = new("OFFSET")
    {
        Description = "The offset of the record, as the task's status names it.",
    };

    public static Command Create() =>
        ConnectorCommand
            .SetAction(
                new("skip", "Skip the one record at which a sink waits, and resume the connector. The record stays in its topic.")
                {
                    ConnectorCommand.Name,
                    Topic,
                    Partition,
                    Offset,
                },
                RunAsync
            )
            .WithExamples("moldau connector skip copy shop.public.orders 0 1207");

    private static async Task<int> RunAsync(ParseResult parsed, ConnectApi connect)
    {
        string name = parsed.GetValue(ConnectorCommand.Name)!;
        TopicPartition partition = new(parsed.GetValue(Topic)!, parsed.GetValue(Partition));
        long offset = parsed.GetValue(Offset);
        await new RecordSkip(connect, name, partition, offset).RunAsync(default);
        if (parsed.GetValue(Session.JsonOption))
        {
            JsonText.Write(
                new JsonObject
                {
                    ["name"] = name,
                    ["topic"] = partition.Topic,
                    ["partition"] = partition.Partition,
                    ["offset"] = offset,
                }
            );
        }
        else
        {
            Console.WriteLine(Terminal.Printable($"Connector {name} has skipped offset {offset} of {partition}, and is resumed."));
        }
        return ExitCode.Success;
    }
}

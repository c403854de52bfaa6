using System.CommandLine;

namespace Moldau.Commands.Protocol;

/// <summary><c>moldau protocol</c>.</summary>
internal static class ProtocolCommand
{
    public static Command Create() =>
        new Command("protocol", "Inspect the implementation of Kafka's wire protocol. For developers.")
        {
            ProtocolDumpCommand.Create(),
        }.WithExamples("moldau protocol dump | jq '.[].name'");
}

using System.CommandLine;

namespace Moldau.Commands.Storage;

/// <summary><c>moldau storage</c>.</summary>
internal static class StorageCommand
{
    public static Command Create() =>
        new Command("storage", "Format the log directories of a node, show what they belong to, or detach copies.")
        {
            StorageFormatCommand.Create(),
            StorageInfoCommand.Create(),
            StorageDetachCommand.Create(),
            StorageUuidCommand.Create(),
        }.WithExamples(
            "moldau storage format -t $(moldau storage random-uuid) -c server.properties --standalone",
            "moldau storage info -c server.properties"
        );
}

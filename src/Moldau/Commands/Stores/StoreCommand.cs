using System.CommandLine;

namespace Moldau.Commands.Stores;

/// <summary><c>moldau store</c>.</summary>
internal static class StoreCommand
{
    public static Command Create() =>
        new Command("store", "Work with an object store: a folder, S3, Azure Blob Storage or HDFS.") { StoreCheckCommand.Create() }.WithExamples(
            "moldau store check s3://bucket/prod"
        );
}

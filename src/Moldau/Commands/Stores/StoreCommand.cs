using System.CommandLine;

namespace Moldau.Commands.Stores;

/// <summary><c>moldau store</c>.</summary>
internal static class StoreCommand
{
    public static Command Create() =>
        new Command("store", "Work with object storage: a directory, S3-compatible storage, Azure Blob Storage or HDFS.")
        {
            StoreCheckCommand.Create(),
            StoreTakeBackCommand.Create(),
        }.WithExamples("moldau store check s3://bucket/prod");
}

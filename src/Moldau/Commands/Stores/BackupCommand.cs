using System.CommandLine;
using Moldau.Operations.Formats;
using Moldau.Tiering.Backups;

namespace Moldau.Commands.Stores;

/// <summary><c>moldau backup</c>.</summary>
internal static class BackupCommand
{
    public static Option<string?> Config { get; } =
        new("--config", "-c") { Description = "A node's properties file, for the credentials of the object store.", HelpName = "FILE" };

    public static Command Create() =>
        new Command("backup", "List the restore points of a backup, and verify it. Needs no running cluster.")
        {
            BackupListCommand.Create(),
            BackupVerifyCommand.Create(),
        }.WithExamples("moldau backup list --from s3://bucket/prod", "moldau backup verify --from s3://bucket/prod");

    /// <summary>Returns a sentence that tells how far the newest state reaches, if its times are plausible.</summary>
    public static string Describe(Coverage newest) =>
        $"The newest state has everything up to {PointName.Format(newest.CompleteAtMs)}"
        + (
            newest.UnsavedPartitions > 0
                ? $", except in {Numbers.Of(newest.UnsavedPartitions, "partition")} with which the backup has never caught up."
                : "."
        );
}

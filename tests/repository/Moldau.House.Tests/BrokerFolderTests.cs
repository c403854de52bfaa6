using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Dependencies between the folders of Moldau.Broker point one way only, as those between projects do.</summary>
public sealed partial class BrokerFolderTests
{
    /// <summary>
    /// From the bottom to the top: a folder uses those before it. The files beside the folders (options, limits) are open to all.
    /// </summary>
    private static readonly string[] Layers =
    [
        "Logging",
        "Scheduling",
        "Metrics",
        "Insight",
        "Peers",
        "Quorum",
        "Publishing",
        "Configuration",
        "Quotas",
        "Controllers",
        "Partitions",
        "Tiering",
        "Backups",
        "Replication",
        "Recovery",
        "Coordination",
        "Sharing",
        "Requests",
        "Handlers",
        "Node",
    ];

    [Fact]
    public void A_folder_uses_only_folders_below_it()
    {
        List<string> broken = [];
        foreach (string file in Repository.SourceFiles("src/server/Moldau.Broker"))
        {
            if (FolderOf(file) is not { } folder)
                continue;
            int layer = Array.IndexOf(Layers, folder);
            if (layer < 0)
                broken.Add($"{file}: {folder} is not in the table of folders");
            broken.AddRange(
                from Match used in Used().Matches(Repository.Read(file))
                let name = used.Groups[1].Value
                where Array.IndexOf(Layers, name) > layer
                select $"{file}: {folder} may not use {name}"
            );
        }

        Assert.Empty(broken);
    }

    /// <summary>They use <c>IPartition</c>, behind which the place of records and the choice of threads can change.</summary>
    [Theory]
    [InlineData("Handlers")]
    [InlineData("Sharing")]
    [InlineData("Coordination")]
    public void Requests_and_coordinators_reach_neither_a_log_nor_its_directory(string folder)
    {
        string[] files = [.. Repository.SourceFiles($"src/server/Moldau.Broker/{folder}")];
        Assert.NotEmpty(files);
        Assert.Empty(from file in files from Match used in BehindPartition().Matches(Repository.Read(file)) select $"{file}: {used.Value}");
    }

    [Fact]
    public void Requests_and_coordinators_get_verdicts_and_see_no_condition_of_a_replica() =>
        Assert.Empty(
            from file in Repository.SourceFiles(
                "src/server/Moldau.Broker/Handlers",
                "src/server/Moldau.Broker/Sharing",
                "src/server/Moldau.Broker/Coordination"
            )
            from Match used in ConditionOfReplica().Matches(Repository.Read(file))
            select $"{file}: {used.Value}"
        );

    [GeneratedRegex(@"\b(ReplicaCondition|RegistryTopic|Config\.WriteMode)\b")]
    private static partial Regex ConditionOfReplica();

    [GeneratedRegex(@"\b(HostedPartition|PartitionTable|PartitionLog|LogReadResult|LogDirectory|LogStore|IRemotePart|threads\.RunAsync)\b")]
    private static partial Regex BehindPartition();

    private static string? FolderOf(string file) => file.Split('/') is { Length: > 4 } parts ? parts[3] : null;

    [GeneratedRegex(@"\bMoldau\.Broker\.(\w+)")]
    private static partial Regex Used();
}

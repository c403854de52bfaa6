using System.Text;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Broker.Tests.Directories;

/// <summary>
/// Ends the node while a log changes its directory, between the steps on the disk and those in the metadata, and starts it with one of the
/// directories missing.
/// </summary>
public sealed class InterruptedReportTests
{
    private const string First = DirectoryScenario.First,
        Second = DirectoryScenario.Second;

    /// <summary>The log has its new place, and the metadata may still have the old one.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(100)]
    [InlineData(1000)]
    public void A_log_that_was_moved_to_a_missing_directory_is_not_replaced_by_an_empty_one(int later) =>
        DirectoryScenario.Play(async play =>
        {
            int partition = play.PartitionIn(First);
            await FillAsync(play, partition);
            Task renamed = Renamed(play, Second);
            await MoveAsync(play, partition, Second);
            await renamed;
            await StepAsync(later);
            string kept = play.DirectoryOf(partition);
            play.World.Machine.Kill();
            await AssertKeptAsync(play, partition, kept);
        });

    /// <summary>The metadata has the new place, and the log may still be in the old one.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(100)]
    [InlineData(1000)]
    public void A_log_that_was_about_to_leave_a_missing_directory_is_not_replaced_by_an_empty_one(int later) =>
        DirectoryScenario.Play(async play =>
        {
            int partition = play.PartitionIn(Second);
            await FillAsync(play, partition);
            Uuid first = play.World.Node.Services.Store.Directories[0].Id;
            await MoveAsync(play, partition, First);
            await play.UntilAsync(image => image.Topics.Find("t")!.Partition(partition)!.DirectoryOf(1) == first);
            await StepAsync(later);
            string kept = play.DirectoryOf(partition);
            play.World.Machine.Kill();
            await AssertKeptAsync(play, partition, kept);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public void A_move_that_is_cancelled_after_the_controller_was_asked_leaves_the_right_directory_in_the_metadata(int later) =>
        DirectoryScenario.Play(async play =>
        {
            int partition = play.PartitionIn(Second);
            await FillAsync(play, partition);
            Uuid first = play.World.Node.Services.Store.Directories[0].Id;
            await MoveAsync(play, partition, First);
            await play.UntilAsync(image => image.Topics.Find("t")!.Partition(partition)!.DirectoryOf(1) == first);
            await StepAsync(later);
            await MoveAsync(play, partition, Second);
            await play.World.Scheduler.Delay(TimeSpan.FromSeconds(5));
            Uuid current = play.World.Node.Services.Store.Directories.Single(each => each.Path == play.DirectoryOf(partition)).Id;
            Assert.Equal(current, play.Registration(partition).DirectoryOf(1));
            Assert.Equal(6, (await play.FetchAsync(partition)).Values.Count);
        });

    /// <summary>The node was stopped cleanly between the report and the swap, and the directory of the log was removed.</summary>
    [Fact]
    public void A_copy_without_its_log_becomes_the_log_if_the_metadata_has_its_directory() =>
        DirectoryScenario.Play(async play =>
        {
            int partition = play.PartitionIn(First);
            await FillAsync(play, partition);
            await play.World.StopNodeAsync();
            play.World.Machine.Disk.Rename($"{First}/t-{partition}", CopyOf(partition));
            await AssertKeptAsync(play, partition, First);
            Assert.Equal(-1, play.World.Node.Services.Store.Runs.PreviousBrokerEpoch);
        });

    [Fact]
    public void A_copy_without_its_log_is_put_aside_if_the_metadata_has_another_directory() =>
        DirectoryScenario.Play(async play =>
        {
            int partition = play.PartitionIn(Second);
            await play.World.StopNodeAsync();
            SimulatedDisk disk = play.World.Machine.Disk;
            disk.DeleteDirectory($"{Second}/t-{partition}");
            disk.CreateDirectory(CopyOf(partition));
            await play.RestartAsync();
            Assert.Single(disk.ListDirectories(First), static name => name.EndsWith("-stray", StringComparison.Ordinal));
            Assert.Equal(-1, play.World.Node.Services.Store.Runs.PreviousBrokerEpoch);
        });

    [Fact]
    public void A_copy_without_its_log_is_put_aside_if_it_belongs_to_another_topic_of_the_name() =>
        DirectoryScenario.Play(async play =>
        {
            int partition = play.PartitionIn(First);
            await play.World.StopNodeAsync();
            SimulatedDisk disk = play.World.Machine.Disk;
            disk.Rename($"{First}/t-{partition}", CopyOf(partition));
            string mark = disk.ListFiles(CopyOf(partition))
                .Single(static name => name.StartsWith("moldau.manifest.", StringComparison.Ordinal));
            disk.DeleteFile($"{CopyOf(partition)}/{mark}");
            using (IFile file = disk.Open($"{CopyOf(partition)}/partition.metadata", FileOpen.CreateEmpty))
                file.Write(0, Encoding.ASCII.GetBytes($"version: 0\ntopic_id: {new Uuid(8, 8)}"));
            await play.RestartAsync();
            Assert.Single(disk.ListDirectories(First), static name => name.EndsWith("-stray", StringComparison.Ordinal));
        });

    private static string CopyOf(int partition) => $"{First}/t-{partition}.{new string('7', 32)}-future";

    // Completes when the copy of a log gets its final name.
    private static Task Renamed(DirectoryScenario play, string directory)
    {
        var renamed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        play.World.Machine.Disk.BeforeOperation += operation =>
        {
            if (
                operation.Kind == DiskOperationKind.Rename
                && operation.Path.StartsWith(directory, StringComparison.Ordinal)
                && operation.Path.EndsWith("-future", StringComparison.Ordinal)
            )
                renamed.TrySetResult();
        };
        return renamed.Task;
    }

    // Lets the node take a few steps.
    private static async Task StepAsync(int count)
    {
        for (int i = 0; i < count; i++)
            await Task.Yield();
    }

    private static async Task FillAsync(DirectoryScenario play, int partition)
    {
        for (int i = 0; i < 5; i++)
            Assert.Equal(ErrorCode.None, await play.ProduceAsync(partition, $"v{i}"));
    }

    private static async Task MoveAsync(DirectoryScenario play, int partition, string directory)
    {
        var request = new AlterReplicaLogDirsRequest();
        request.Dirs.Add(new() { Path = directory, Topics = [new() { Name = "t", Partitions = [partition] }] });
        AlterReplicaLogDirsResponse response = await play.Client.AskAsync(request, 2);
        Assert.Equal(0, response.Results[0].Partitions[0].ErrorCode);
    }

    // The first directory has the metadata log and cannot be missing.
    private static async Task AssertKeptAsync(DirectoryScenario play, int partition, string directory)
    {
        if (directory == Second)
        {
            play.Break(Second);
            await play.RestartAsync();
            Assert.NotEqual(ErrorCode.None, await play.ProduceAsync(partition, "lost"));
            await play.World.StopNodeAsync();
            play.World.Machine.Disk.Faults.Clear();
        }

        await play.RestartAsync();
        for (int i = 0; await play.ProduceAsync(partition, "last") != ErrorCode.None; i++)
        {
            Assert.InRange(i, 0, 100);
            await play.World.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }

        Assert.Equal(["a", "v0", "v1", "v2", "v3", "v4", "last"], (await play.FetchAsync(partition)).Values);
    }
}

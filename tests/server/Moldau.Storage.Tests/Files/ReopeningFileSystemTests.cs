using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Files;
using Moldau.Storage.Tests.Facts;

namespace Moldau.Storage.Tests.Files;

/// <summary>Tests that open files behave as on Linux on a disk that neither renames, replaces nor deletes them.</summary>
public sealed class ReopeningFileSystemTests
{
    private readonly SimulatedDisk disk = new(1) { HoldsOpenFiles = true, HoldsOpenFolders = true };
    private readonly ReopeningFileSystem files;

    public ReopeningFileSystemTests()
    {
        files = Over(disk);
        files.CreateDirectory("/t");
    }

    [Fact]
    public void Other_file_systems_are_not_wrapped()
    {
        var linux = new SimulatedDisk(1);
        Assert.Same(linux, ReopeningFileSystem.Over(linux, new InlineScheduler(new FakeTimeProvider()), NullLogger.Instance));
    }

    [Fact]
    public void A_deleted_file_frees_its_name_at_once_and_is_readable_until_its_last_handle_is_closed()
    {
        IFile first = Create("/t/a", "old"),
            second = files.Open("/t/a", FileOpen.Read);
        files.DeleteFile("/t/a");
        Assert.False(files.FileExists("/t/a"));
        Create("/t/a", "new").Dispose();
        first.Dispose();
        files.Rename("/t", "/u");
        Assert.Equal("old", TextOf(second));
        second.Dispose();
        Assert.Equal(["a"], disk.ListFiles("/u"));
    }

    [Fact]
    public void Creating_a_file_again_leaves_the_old_content_to_its_readers()
    {
        using IFile old = Create("/t/a", "old"),
            next = Create("/t/a", "new");
        Assert.Equal(("old", "new"), (TextOf(old), TextOf(next)));
    }

    [Fact]
    public void A_removed_segment_replaces_one_that_is_still_read()
    {
        using IFile old = Create("/t/0.log.deleted", "old"),
            next = Create("/t/0.log", "new");
        files.Rename("/t/0.log", "/t/0.log.deleted");
        Assert.Equal(("old", "new"), (TextOf(old), TextOf(next)));
    }

    [Fact]
    public void Other_open_files_are_not_replaced_in_two_steps()
    {
        using IFile old = Create("/t/checkpoint", "old"),
            next = Create("/t/checkpoint.tmp", "new");
        Assert.Equal(DiskFailure.InUse, Assert.Throws<DiskException>(() => files.Rename("/t/checkpoint.tmp", "/t/checkpoint")).Failure);
        Assert.Equal(["checkpoint", "checkpoint.tmp"], disk.ListFiles("/t"));
    }

    [Fact]
    public void A_flush_after_a_rename_covers_earlier_writes()
    {
        using IFile file = Create("/t/a", "kept");
        files.Rename("/t/a", "/t/b");
        file.Flush();
        files.FlushDirectory("/t");
        files.FlushDirectory("/");
        disk.PowerCut();
        using IFile survivor = disk.Open("/t/b", FileOpen.Read);
        Assert.Equal("kept", TextOf(survivor));
    }

    [Fact]
    public void A_failed_flush_stays_final_after_a_rename()
    {
        using IFile file = Create("/t/a", "lost");
        disk.Faults.FailFlush();
        Assert.Throws<DiskException>(file.Flush);
        files.Rename("/t/a", "/t/b");
        Assert.Equal(DiskFailure.Flush, Assert.Throws<DiskException>(file.Flush).Failure);
    }

    [Fact]
    public async Task Reads_on_other_threads_continue_while_files_and_their_folder_are_renamed()
    {
        using var folder = new TemporaryFolder();
        ReopeningFileSystem real = Over(new PhysicalFileSystem());
        string At(int round, string name = "") => Path.Join(folder.Path, $"t{round}", name);
        real.CreateDirectory(At(0));
        using IFile file = real.Open(At(0, "a0"), FileOpen.CreateEmpty);
        file.Write(0, "text"u8);
        Task renaming = Task.Run(
            () =>
            {
                for (int round = 0; round < 300; round++)
                {
                    real.Rename(At(round), At(round + 1));
                    real.Rename(At(round + 1, $"a{round}"), At(round + 1, $"a{round + 1}"));
                }
            },
            TestContext.Current.CancellationToken
        );
        while (!renaming.IsCompleted)
            Assert.Equal("text", TextOf(file));
        await renaming;
    }

    private static ReopeningFileSystem Over(IFileSystem disk) =>
        new(disk, new InlineScheduler(new FakeTimeProvider()), NullLogger.Instance);

    private static string TextOf(IFile file)
    {
        byte[] bytes = new byte[file.Length];
        return Encoding.UTF8.GetString(bytes, 0, file.Read(0, bytes));
    }

    private IFile Create(string path, string text)
    {
        IFile file = files.Open(path, FileOpen.CreateEmpty);
        file.Write(0, Encoding.UTF8.GetBytes(text));
        return file;
    }
}

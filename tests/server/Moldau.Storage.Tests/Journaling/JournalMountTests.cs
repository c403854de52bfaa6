using Microsoft.Extensions.Time.Testing;
using Moldau.Runtime.Files;
using Moldau.Storage.Tests.Facts;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Tests empty mount points, on the file systems of this machine.</summary>
public sealed class JournalMountTests : IDisposable
{
    private const string InMemory = "/dev/shm";

    private readonly PhysicalFileSystem files = new();
    private readonly TemporaryFolder folder = new();
    private readonly LoggedLines lines = new();

    [Fact]
    public async Task A_folder_on_the_file_system_of_the_logs_is_used_with_a_warning()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux names its mounts");
        string journal = Directory.CreateDirectory(Path.Join(folder.Path, "journal")).FullName;

        await (await OpenAsync(journal)).CloseAsync(clean: true);

        string expected = $"{journal}, is on the same file system as {folder.Path}/data,";
        Assert.Contains(lines.Text, line => line.Contains(expected, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_folder_in_memory_is_refused_also_behind_a_link()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Directory.Exists(InMemory), $"needs {InMemory}");
        Assert.SkipWhen(files.MountOf(InMemory) == files.MountOf(folder.Path), $"temporary files are in {InMemory}");
        string link = Directory.CreateSymbolicLink(Path.Join(folder.Path, "journal"), InMemory).FullName;

        JournalVolumeException refusal = await Assert.ThrowsAsync<JournalVolumeException>(() => OpenAsync(link));

        Assert.Contains("of the type tmpfs", refusal.Message, StringComparison.Ordinal);
    }

    public void Dispose() => folder.Dispose();

    private Task<LogStore> OpenAsync(string journal)
    {
        string data = Directory.CreateDirectory(Path.Join(folder.Path, "data")).FullName;
        var options = new LogStoreOptions { Directories = [data], JournalDirectory = journal };
        return LogStore.OpenAsync(options, files, new InlineScheduler(new FakeTimeProvider()), lines);
    }
}

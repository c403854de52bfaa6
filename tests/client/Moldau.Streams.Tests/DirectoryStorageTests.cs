using Moldau.Streams.Disk;

namespace Moldau.Streams.Tests;

public sealed class DirectoryStorageTests : IDisposable
{
    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("moldau-streams-");

    public void Dispose() => root.Delete(recursive: true);

    [Fact]
    public void A_file_whose_fsync_fails_does_not_replace_the_last_one()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Linux takes writes to /dev/null, and refuses to flush them");
        using IStateFolder folder = new DirectoryStorage(root.FullName).Open("shop");
        CheckedFile.Write(folder, "state", "old"u8);
        File.CreateSymbolicLink(Path.Combine(folder.Name, "state.new"), "/dev/null");

        IOException failure = Assert.Throws<IOException>(() => CheckedFile.Write(folder, "state", "new"u8));

        Assert.Contains("flush", failure.Message, StringComparison.Ordinal);
        Assert.StartsWith("old", File.ReadAllText(Path.Combine(folder.Name, "state")), StringComparison.Ordinal);
    }
}

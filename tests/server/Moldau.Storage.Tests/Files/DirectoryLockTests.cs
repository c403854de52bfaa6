using System.Diagnostics;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Tests.Files;

/// <summary>Tests the lock of a log directory on the real file system.</summary>
public sealed class DirectoryLockTests : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-lock-");

    /// <summary>A child has a copy of every descriptor until it runs its program.</summary>
    [Fact]
    public async Task A_released_lock_is_free_while_the_process_starts_others()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        string path = Path.Join(folder.FullName, ".lock");
        Task starts = Task.Run(StartChildren, TestContext.Current.CancellationToken);

        while (!starts.IsCompleted)
            DirectoryLock.Take(path).Dispose();

        await starts;
        using IDisposable held = DirectoryLock.Take(path);
        Assert.Equal(DiskFailure.Taken, Assert.Throws<DiskException>(() => DirectoryLock.Take(path)).Failure);
    }

    public void Dispose() => folder.Delete(recursive: true);

    private static void StartChildren()
    {
        for (int i = 0; i < 100; i++)
        {
            using var child = Process.Start("true");
            child.WaitForExit();
        }
    }
}

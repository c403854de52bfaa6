using Moldau.Starting;

namespace Moldau.Cli.Tests;

/// <summary>Tests the log file of a Windows service.</summary>
public sealed class ServiceLogTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-service-log-").FullName;

    [Fact]
    public void The_log_continues_after_a_restart_and_keeps_two_files()
    {
        string path = Path.Combine(folder, "logs", "moldau.log");
        foreach (string line in new[] { "first", "second", "third", "fourth", "fifth" })
        {
            using var log = new ServiceLog(path, bytesMax: 10);
            log.WriteLine(line);
        }

        Assert.Equal(["third", "fourth"], File.ReadAllLines($"{path}.1"));
        Assert.Equal(["fifth"], File.ReadAllLines(path));
        Assert.Equal(2, Directory.GetFiles(Path.GetDirectoryName(path)!).Length);
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);
}

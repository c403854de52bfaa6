using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Compat.Backups;

/// <summary>Represents a folder in which a cluster keeps its backup, and restores it to single nodes beside that cluster.</summary>
internal sealed class BackupStore : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private int _restores;

    /// <summary>Gets the settings of the cluster, with a round each second and a segment for each 4 KiB.</summary>
    public (string Key, string Value)[] Settings =>
        [
            ("moldau.store", Url),
            ("moldau.backup.enable", "true"),
            ("moldau.backup.age.ms", "3000"),
            ("moldau.backup.segment.bytes", "4096"),
        ];

    public string Url => Directory.CreateDirectory(_folder.File("store")).FullName;

    /// <summary>Runs a subcommand of <c>moldau backup</c>, which has to succeed, and returns its JSON.</summary>
    public async Task<JsonElement> BackupAsync(string command, CancellationToken token)
    {
        string[] arguments = ["backup", command, "--from", Url, "--json"];
        return JsonElement.Parse(
            (await ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), arguments, token: token)).Succeeded().Output
        );
    }

    /// <summary>Waits for a consistent restore point that has begun after this call, and returns its time.</summary>
    public async Task<string> NextPointAsync(CancellationToken token)
    {
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        JsonElement[] later = await Client.EventuallyAsync(
            LaterAsync,
            static found => found.Length > 1,
            token,
            pause: TimeSpan.FromSeconds(1)
        );
        Assert.True(later.Length > 1, "the cluster takes no consistent restore points");
        return later[1].GetProperty("time").GetString()!;

        async Task<JsonElement[]> LaterAsync() =>
            [
                .. (await BackupAsync("list", token))
                    .EnumerateArray()
                    .Where(each => each.GetProperty("consistent").GetBoolean() && each.GetProperty("time").GetDateTimeOffset() > now),
            ];
    }

    /// <summary>Restores the newest state as soon as it has everything from before this call, and starts the node.</summary>
    public async Task<NodeProcess> RestoreNewestAsync(MoldauProgram program, CancellationToken token)
    {
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        bool IsComplete((NodeSetup, Finished Restore) attempt) =>
            attempt.Restore.ExitCode == 0
            && JsonElement.Parse(attempt.Restore.Output).GetProperty("completeUpTo").GetDateTimeOffset() > now;
        var last = await Client.EventuallyAsync(() => RestoreAsync(program, [], token), IsComplete, token, pause: TimeSpan.FromSeconds(2));
        Assert.True(IsComplete(last), last.Restore.Output + last.Restore.Errors);
        return await NodeProcess.StartedAsync(program, last.Setup, token);
    }

    /// <summary>Restores the last state of a cluster that has stopped, and starts the node.</summary>
    public Task<NodeProcess> RestoreLastAsync(MoldauProgram program, CancellationToken token) => StartAsync(program, [], token);

    /// <summary>Restores a point, and starts the node.</summary>
    public Task<NodeProcess> RestoreAtAsync(MoldauProgram program, string time, CancellationToken token) =>
        StartAsync(program, ["--at", time], token);

    public void Dispose() => _folder.Dispose();

    private async Task<NodeProcess> StartAsync(MoldauProgram program, string[] options, CancellationToken token)
    {
        (NodeSetup setup, Finished restore) = await RestoreAsync(program, options, token);
        restore.Succeeded();
        return await NodeProcess.StartedAsync(program, setup, token);
    }

    private async Task<(NodeSetup Setup, Finished Restore)> RestoreAsync(MoldauProgram program, string[] options, CancellationToken token)
    {
        var setup = new NodeSetup(_folder.File($"restored-{++_restores}"), FreePorts.NextPair()) { Settings = ReleasedArchive.Keeping };
        string[] arguments = ["restore", "--from", Url, "--data", setup.DataFolder, "--json", .. options];
        return (setup, await ChildProcess.RunAsync(program.Executable, arguments, token: token));
    }
}

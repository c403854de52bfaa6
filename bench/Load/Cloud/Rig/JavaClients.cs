using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Moldau.Processes;

namespace Moldau.Load.Cloud.Rig;

/// <summary>Runs <c>CloudClients.java</c>. One virtual machine serves all cells, so that its code is compiled once.</summary>
internal sealed class JavaClients : IDisposable
{
    private static readonly string Source = Path.Combine(RepositoryFolder.Root, "bench", "Load", "Cloud", "Rig", "CloudClients.java");

    private readonly ConcurrentDictionary<string, TaskCompletionSource<string>> waiting = new();
    private readonly Process process;
    private readonly TextWriter commands;
    private readonly Task<string> ended;
    private readonly CancellationToken token;
    private int sent;

    public JavaClients(KafkaPeer peer, Host host, CancellationToken token)
    {
        string[] arguments = ["-Xms768m", "-Xmx768m", "-XX:+UseParallelGC", "-cp", peer.Distribution.ServerClassPath, Source];
        process = Process.Start(host.Place(ChildProcess.Describe("java", arguments)))!;
        (commands, ended, this.token) = (TextWriter.Synchronized(process.StandardInput), ReadAsync(), token);
    }

    /// <summary>Carries out a command, and returns its figures by name. Several commands can run at once.</summary>
    /// <exception cref="ProgramFailedException">The command has failed.</exception>
    public async Task<Dictionary<string, double>> RunAsync(string command)
    {
        token.ThrowIfCancellationRequested();
        string id = $"{Interlocked.Increment(ref sent)}";
        TaskCompletionSource<string> answer = waiting[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!ended.IsCompleted)
            await commands.WriteLineAsync($"{id} {command}");
        string line = await await Task.WhenAny(answer.Task, ended).WaitAsync(token);
        return line.Split(' ') is ["done", .. var figures]
            ? figures
                .Select(static each => each.Split('='))
                .ToDictionary(static each => each[0], static each => double.Parse(each[1], CultureInfo.InvariantCulture))
            : throw new ProgramFailedException($"{command}: {line}");
    }

    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
    }

    private async Task<string> ReadAsync()
    {
        Task<string> errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
        while (await process.StandardOutput.ReadLineAsync(CancellationToken.None) is { } line)
            if (line.Split(' ', 2) is [var id, var rest] && waiting.TryRemove(id, out var answer))
                answer.SetResult(rest);
        return $"Java's clients, which need a JDK, have ended: {await errors}";
    }
}

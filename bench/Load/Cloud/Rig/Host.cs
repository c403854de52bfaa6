using System.Diagnostics;
using Microsoft.Win32.SafeHandles;
using Moldau.Processes;

namespace Moldau.Load.Cloud.Rig;

/// <summary>
/// Represents a machine of the cloud: a network namespace without a route out, and a mount namespace. A process that waits for the end of
/// its input keeps both alive, so they end with the benchmark.
/// </summary>
internal sealed class Host : IDisposable
{
    public const string Subnet = "10.77.0";

    private readonly Process keeper;

    /// <param name="id">The last byte of the address, from 1.</param>
    public Host(int id)
    {
        Id = id;
        // In a session of its own, so that the volumes can still be unmounted after Ctrl+C.
        string[] arguments = ["unshare", "--net", "--mount", "--propagation", "private", "sh", "-c", "echo ready; exec cat"];
        keeper = Process.Start(ChildProcess.Describe("setsid", arguments))!;
        if (keeper.StandardOutput.ReadLine() == null)
            throw new ProgramFailedException($"cannot create namespaces, which needs root: {keeper.StandardError.ReadToEnd()}");
    }

    public int Id { get; }

    public string Address => $"{Subnet}.{Id}";

    /// <summary>Changes the start information of a program, so that it runs on this host.</summary>
    public ProcessStartInfo Place(ProcessStartInfo start)
    {
        string[] prefix = ["--target", $"{keeper.Id}", "--net", "--mount", start.FileName];
        for (int i = 0; i < prefix.Length; i++)
            start.ArgumentList.Insert(i, prefix[i]);
        start.FileName = "nsenter";
        return start;
    }

    /// <exception cref="ProgramFailedException">The program is missing or has failed.</exception>
    public async Task RunAsync(params string[] command) =>
        (await ChildProcess.RunAsync(Place(ChildProcess.Describe(command[0], command[1..])))).Succeeded();

    /// <summary>Makes system calls on this host, in a thread that ends afterwards.</summary>
    public Task<int> CallAsync(Func<int> calls) =>
        Task.Factory.StartNew(
            () =>
            {
                const int RootAndWorkingDirectory = 0x200;
                Linux.Check(Linux.Unshare(RootAndWorkingDirectory), "detach a thread");
                foreach (string kind in (string[])["net", "mnt"])
                {
                    using SafeFileHandle target = File.OpenHandle($"/proc/{keeper.Id}/ns/{kind}");
                    Linux.Check(Linux.SetNamespace(target, 0), $"enter host {Id}");
                }

                return calls();
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default
        );

    public void Dispose()
    {
        keeper.StandardInput.Close();
        keeper.WaitForExit();
        keeper.Dispose();
    }
}

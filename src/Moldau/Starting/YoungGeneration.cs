using System.Globalization;
using System.Runtime.InteropServices;

namespace Moldau.Starting;

/// <summary>
/// Sizes the youngest generation of the heap for a node or a Connect worker. The runtime reads the size only when it starts, so the
/// process replaces itself, with the same id, arguments and streams.
/// </summary>
internal static partial class YoungGeneration
{
    // The runtime keeps the size between these two. Without the first, it takes the size of the processor's cache as the minimum.
    private const string Minimum = "DOTNET_GCgen0size",
        Maximum = "DOTNET_GCGen0MaxBudget";

    // Moldau.csproj sets the size for two cores. Less than twice that is not worth a second start of the runtime.
    private const long BytesPerCore = 2 << 20,
        BytesMin = 4 * BytesPerCore,
        BytesMax = 64 * BytesPerCore;

    // A node's garbage is outside the memory budget, so it gets only a small part of the heap's limit.
    private const int NodeHeapParts = 64;

    // A poll of a task holds thousands of records as objects, some megabytes. Each collection copies the polls that are under way.
    private const long WorkerBytes = 16 << 20;
    private const int WorkerHeapParts = 16;

    /// <summary>Returns the size for a command line, given the name by which the program was called; null if the built-in size stays.</summary>
    public static long? BytesFor(string program, string[] args, int cores, long heapBytes)
    {
        // A collection stops all threads, and more threads fill the same size sooner.
        long byCores = Math.Min(cores * BytesPerCore, BytesMax);
        long bytes = 0;
        if (IsNode(program, args))
            bytes = Math.Min(byCores, heapBytes / NodeHeapParts);
        else if (IsWorker(args))
            bytes = Math.Min(Math.Max(byCores, WorkerBytes), heapBytes / WorkerHeapParts);
        return bytes >= BytesMin ? bytes : null;
    }

    /// <summary>
    /// Starts a node or worker again with a larger size, or with the minimum from the environment. Returns for other commands, if that is
    /// needless or impossible, or if the environment sets the maximum.
    /// </summary>
    public static void Scale(string name, string[] args)
    {
        if (!IsNode(name, args) && !IsWorker(args))
            return;
        long? scaled = BytesFor(name, args, Environment.ProcessorCount, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        if (
            !OperatingSystem.IsLinux()
            || Environment.GetEnvironmentVariable(Maximum) is not null
            || (Environment.GetEnvironmentVariable(Minimum) ?? scaled?.ToString("x", CultureInfo.InvariantCulture)) is not { } size
            || System.Diagnostics.Debugger.IsAttached
            || Environment.ProcessPath is not { } program
        )
            return;
        try
        {
            // With the arguments of the host, as in "dotnet moldau.dll start".
            string?[] arguments = [.. File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1], null];
            RemoveDiagnosticSocket();
            if (SetVariable(Minimum, size, overwrites: 1) == 0 && SetVariable(Maximum, size, overwrites: 1) == 0)
                _ = Execute(program, arguments);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process runs with the built-in size.
        }
    }

    private static bool IsNode(string program, string[] args) =>
        IsServerStart(program) || (args is [var first, ..] && (first == "start" || IsServerStart(first)));

    private static bool IsWorker(string[] args) => args is ["connect", ..];

    private static bool IsServerStart(string name) => name is "kafka-server-start" or "kafka-server-start.sh";

    // The next runtime gives its socket for dotnet-dump and similar tools the same name, and would find that taken.
    private static void RemoveDiagnosticSocket()
    {
        if (!Directory.Exists(Path.GetTempPath()))
            return;
        foreach (string socket in Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-*-socket"))
            File.Delete(socket);
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrites);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string program, string?[] arguments);
}

using System.Globalization;
using System.Runtime.InteropServices;

namespace Moldau.Starting;

/// <summary>
/// Sizes the youngest generation of the heap by the cores. A collection stops all socket threads, and more threads fill the same size
/// sooner. The runtime reads the size only when it starts, so the process replaces itself, with the same id, arguments and streams.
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

    // Garbage is outside the memory budget, so it gets only a small part of the heap's limit.
    private const int HeapParts = 64;

    /// <summary>Returns the size for a machine; null if the built-in size stays.</summary>
    public static long? BytesFor(int cores, long heapBytes) =>
        Math.Min(Math.Min(cores * BytesPerCore, BytesMax), heapBytes / HeapParts) is >= BytesMin and var bytes ? bytes : null;

    /// <summary>Returns whether a command line runs a node, given the name by which the program was called.</summary>
    public static bool IsNode(string program, string[] args) =>
        IsServerStart(program) || (args is [var first, ..] && (first == "start" || IsServerStart(first)));

    /// <summary>
    /// Starts the program again with a larger size, or with the minimum from the environment. Returns if that is needless or impossible,
    /// or the environment sets the maximum.
    /// </summary>
    public static void Scale()
    {
        long? scaled = BytesFor(Environment.ProcessorCount, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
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
            // The node runs with the built-in size.
        }
    }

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

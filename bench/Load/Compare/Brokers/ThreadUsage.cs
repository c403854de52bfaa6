using System.Globalization;

namespace Moldau.Load.Compare.Brokers;

/// <summary>Represents what the threads of some processes have used up to a moment. A thread that has ended is not counted.</summary>
internal sealed class ThreadUsage
{
    // How the names of the background compilers of HotSpot and .NET begin. Their ends differ between releases.
    private static readonly string[] Compilers = ["C1 Compiler", "C2 Compiler", ".NET Tiered"];

    private readonly Dictionary<string, (TimeSpan Compiling, long Switches)> threads = [];

    /// <summary>Reads the counters of all threads.</summary>
    public ThreadUsage(IEnumerable<int> processIds)
    {
        foreach (string folder in processIds.SelectMany(static id => Directory.GetDirectories($"/proc/{id}/task")))
        {
            try
            {
                (bool isCompiler, long switches) = ReadStatus(File.ReadAllLines(Path.Combine(folder, "status")));
                threads[folder] = (isCompiler ? ProcessTree.ThreadTime(folder) : TimeSpan.Zero, switches);
            }
            catch (IOException)
            {
                // The thread has ended.
            }
        }
    }

    /// <summary>Returns the CPU time of the compilers since an earlier moment.</summary>
    public TimeSpan CompilingSince(ThreadUsage earlier) =>
        TimeSpan.FromTicks(threads.Sum(each => (each.Value.Compiling - earlier.threads.GetValueOrDefault(each.Key).Compiling).Ticks));

    /// <summary>Returns the context switches since an earlier moment, voluntary or not.</summary>
    public long SwitchesSince(ThreadUsage earlier) =>
        threads.Sum(each => each.Value.Switches - earlier.threads.GetValueOrDefault(each.Key).Switches);

    /// <summary>Reads the lines of <c>/proc/PID/task/TID/status</c>.</summary>
    internal static (bool IsCompiler, long Switches) ReadStatus(string[] lines)
    {
        string[][] fields = [.. lines.Select(static line => line.Split(':', 2, StringSplitOptions.TrimEntries))];
        return (
            fields.Any(static field => field is ["Name", var name] && IsCompiler(name)),
            fields
                .Where(static field => field[0] is "voluntary_ctxt_switches" or "nonvoluntary_ctxt_switches")
                .Sum(static field => long.Parse(field[1], CultureInfo.InvariantCulture))
        );
    }

    private static bool IsCompiler(string name) => Compilers.Any(start => name.StartsWith(start, StringComparison.Ordinal));
}

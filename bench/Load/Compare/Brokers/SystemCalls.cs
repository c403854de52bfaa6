using System.ComponentModel;
using System.Globalization;
using Moldau.Processes;

namespace Moldau.Load.Compare.Brokers;

/// <summary>Counts system calls with <c>perf</c>, which needs root. That slows the processes down, so nothing else is measured meanwhile.</summary>
internal static class SystemCalls
{
    private const string Event = "raw_syscalls:sys_enter";

    /// <summary>Returns the rate of all threads of some processes; NaN if they cannot be counted.</summary>
    public static async Task<double> PerSecondAsync(IEnumerable<int> processIds, TimeSpan time)
    {
        string seconds = time.TotalSeconds.ToString("0.000", CultureInfo.InvariantCulture),
            said;
        try
        {
            string[] arguments = ["stat", "-x;", "-e", Event, "-p", string.Join(',', processIds), "--", "sleep", seconds];
            said = (await ChildProcess.RunAsync("perf", arguments)).Errors;
        }
        catch (Exception missing) when (missing is Win32Exception or ProgramFailedException)
        {
            said = missing.Message;
        }

        double rate = Count(said) / time.TotalSeconds;
        if (double.IsNaN(rate))
            Console.WriteLine($"system calls are not counted: {said.Trim().Split('\n')[0]}");
        return rate;
    }

    /// <summary>Reads the output of <c>perf stat -x;</c>.</summary>
    internal static double Count(string output) =>
        output.Split('\n').Select(static line => line.Split(';')).FirstOrDefault(static fields => fields.Contains(Event)) is [var text, ..]
        && double.TryParse(text, CultureInfo.InvariantCulture, out double count)
            ? count
            : double.NaN;
}

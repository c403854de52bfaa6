using System.CommandLine;
using Moldau.Operations.Formats;

namespace Moldau.Commands;

/// <summary>The options with which a restore chooses its restore point.</summary>
internal static class RestoreTime
{
    public static Option<string?> At { get; } =
        new("--at")
        {
            Description = $"Restore the last restore point up to {AskedTime.Syntax}. 'moldau backup list' shows them.",
            HelpName = "TIME",
        };

    public static Option<bool> Inconsistent { get; } =
        new("--inconsistent") { Description = "Take the newest records even if transactions over several partitions may be cut." };

    /// <summary>Returns the time of <see cref="At"/>; null if it is not given.</summary>
    /// <exception cref="Operations.UsageException">It is no time, or needs a zone.</exception>
    public static AskedTime? Of(ParseResult parsed, TimeProvider clock, bool takesOver = false) =>
        parsed.GetValue(At) is { } text ? AskedTime.Parse(text, clock, takesOver) : null;
}

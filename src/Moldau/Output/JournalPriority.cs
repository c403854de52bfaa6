using Microsoft.Extensions.Logging;

namespace Moldau.Output;

/// <summary>Gives the lines on standard error their priority if systemd's journal reads them, as sd-daemon(3) describes.</summary>
internal static class JournalPriority
{
    /// <summary>Gets whether standard error is the journal.</summary>
    /// <remarks>Child processes inherit the variable also if their output goes elsewhere, so its inode is compared.</remarks>
    public static bool IsConnected { get; } =
        Environment.GetEnvironmentVariable("JOURNAL_STREAM")?.Split(':') is [_, var inode]
        && new FileInfo("/proc/self/fd/2").LinkTarget?.EndsWith($":[{inode}]", StringComparison.Ordinal) == true;

    /// <summary>Returns a text with the priority before each line; the same text if standard error is not the journal.</summary>
    public static string Mark(LogLevel level, string text)
    {
        if (!IsConnected)
            return text;
        string prefix = level switch
        {
            LogLevel.Critical => "<2>",
            LogLevel.Error => "<3>",
            LogLevel.Warning => "<4>",
            LogLevel.Information => "<6>",
            _ => "<7>",
        };
        return prefix + text.Replace("\n", $"\n{prefix}", StringComparison.Ordinal);
    }
}

using System.Runtime.InteropServices;

namespace Moldau.Runtime;

/// <summary>
/// Divides the file descriptors of a process between connections and files. The system always assigns the lowest free number. Connections
/// accept only numbers below <see cref="ConnectionsBelow"/>, so that the others remain for files, however many clients connect.
/// </summary>
/// <param name="Limit">Maximum number of open descriptors of the process (RLIMIT_NOFILE).</param>
public sealed partial record DescriptorBudget(int Limit)
{
    private const int LinuxOpenFiles = 7,
        BsdOpenFiles = 8;

    /// <summary>Gets the number of descriptors reserved for files.</summary>
    public int Files => Math.Min(Limit / 4, CachedFiles + TransportLimits.OtherFilesMax);

    /// <summary>Gets how many of these idle log files may keep. An append to a log whose file was closed has to open it again.</summary>
    public int CachedFiles => Math.Min(Limit / 8, TransportLimits.CachedFilesMax);

    /// <summary>Gets the exclusive upper bound of descriptor numbers for accepted connections.</summary>
    public int ConnectionsBelow => Limit - Files;

    /// <summary>
    /// Gets the budget of this process. The runtime raises the soft limit to the hard limit at its start. <see cref="int.MaxValue"/> where
    /// there is no limit (Windows).
    /// </summary>
    public static DescriptorBudget OfProcess()
    {
        if (OperatingSystem.IsWindows())
            return new DescriptorBudget(int.MaxValue);
        int kind = OperatingSystem.IsLinux() ? LinuxOpenFiles : BsdOpenFiles;
        return new DescriptorBudget(GetLimit(kind, out ResourceLimit limit) == 0 ? (int)Math.Min(limit.Soft, int.MaxValue) : int.MaxValue);
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out ResourceLimit limit);

    private struct ResourceLimit
    {
        public nuint Soft,
            Hard;
    }
}

/// <summary>
/// The listener accepted and closed a connection, because the process has no descriptors left for connections. The listener can accept the
/// next one.
/// </summary>
public sealed class OutOfDescriptorsException(int limit)
    : IOException(
        $"connections have used up their share of the {limit} file descriptors of this process; raise its limit (ulimit -n, LimitNOFILE= of a systemd unit)"
    );

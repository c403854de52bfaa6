namespace Moldau.Processes;

/// <summary>The timeouts and size limits of this project.</summary>
public static class Limits
{
    /// <summary>The maximum output kept per program. Further output is read and discarded, so that the program does not block.</summary>
    public const int OutputBytesMax = 64 * 1024 * 1024;

    /// <summary>The number of log lines that failure messages include.</summary>
    public const int LogTailLines = 80;

    /// <summary>The maximum time from start to the first acknowledged record. Apache Kafka needs many seconds on a busy machine.</summary>
    public static readonly TimeSpan NodeStart = TimeSpan.FromSeconds(120);

    /// <summary>The maximum time from SIGTERM to the exit of a node.</summary>
    public static readonly TimeSpan NodeStop = TimeSpan.FromSeconds(60);

    /// <summary>The default timeout of a program.</summary>
    public static readonly TimeSpan ProgramRun = TimeSpan.FromSeconds(180);

    /// <summary>The maximum size of a response to <see cref="WireProbe"/>.</summary>
    public const int ProbeAnswerBytesMax = 1024 * 1024;

    /// <summary>The maximum size of a batch in a segment file. A larger length field means a damaged file.</summary>
    public const int BatchBytesMax = 256 * 1024 * 1024;
}

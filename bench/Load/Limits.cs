namespace Moldau.Load;

/// <summary>Bounds of the load bench.</summary>
internal static class Limits
{
    public const int RunsMax = 100;

    public const int IdleSecondsMax = 3600;

    public const int PartitionsMax = 100_000;

    /// <summary>Partitions of a topic of the partitions bench.</summary>
    public const int PartitionsPerTopic = 100;

    public const int TopicsPerRequest = 50;

    /// <summary>How long one step of the partitions bench may take.</summary>
    public static readonly TimeSpan PartitionsStep = TimeSpan.FromMinutes(5);

    /// <summary>How long the nodes of a cluster may take to find each other.</summary>
    public static readonly TimeSpan Join = TimeSpan.FromMinutes(2);

    /// <summary>How long one question to nodes that are starting may take.</summary>
    public static readonly TimeSpan JoinAnswer = TimeSpan.FromSeconds(2);

    /// <summary>Between two looks at who leads the partitions of a node that was killed.</summary>
    public static readonly TimeSpan FailoverPace = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// CPU pressure ("some", ten seconds) beyond which a comparison does not begin: an idle machine of this kind shows less than 5.
    /// </summary>
    public const double PressurePercentMax = 10;

    /// <summary>
    /// Processor time that the host may give to others while a cell is measured, in percent; a quiet one takes a tenth of one.
    /// </summary>
    public const double StolenPercentMax = 0.5;

    public const double CellGibibytesMax = 64;

    public const int SoakMinutesMax = 24 * 60;

    /// <summary>Longest time of a cell that is bound by time, seconds.</summary>
    public const double CellSecondsMax = 600;

    /// <summary>How long a busy machine is given to become quiet: what was built right before still shows in the pressure.</summary>
    public static readonly TimeSpan Calming = TimeSpan.FromSeconds(60);

    /// <summary>How long a broker may take to give up the files of deleted topics.</summary>
    public static readonly TimeSpan Settling = TimeSpan.FromMinutes(2);

    public static readonly TimeSpan SettlingStep = TimeSpan.FromMilliseconds(50);

    /// <summary>How long a broker must use less than <see cref="IdleShare"/> of a processor to count as idle.</summary>
    public static readonly TimeSpan IdleStep = TimeSpan.FromMilliseconds(500);

    public const double IdleShare = 0.05;

    /// <summary>The share of a broker's CPU time below which its JIT compiler counts as resting.</summary>
    public const double CompilerShareAtRest = 0.05;

    /// <summary>How long nodes that were suspended are given to notice that. Apache Kafka's heartbeats are two seconds apart.</summary>
    public static readonly TimeSpan Resumption = TimeSpan.FromSeconds(3);

    /// <summary>A sync of a few bytes that takes longer waits for something else.</summary>
    public static readonly TimeSpan QuickSync = TimeSpan.FromMilliseconds(5);

    /// <summary>How long all syncs must be quick before the disk counts as calm.</summary>
    public static readonly TimeSpan DiskCalm = TimeSpan.FromSeconds(1);

    /// <summary>Between two readings of a broker's memory under a long load.</summary>
    public static readonly TimeSpan MemoryStep = TimeSpan.FromSeconds(1);

    /// <summary>How long one load of the comparison may take.</summary>
    public static readonly TimeSpan Replay = TimeSpan.FromMinutes(5);

    /// <summary>How long a program may take that only shows that it works.</summary>
    public static readonly TimeSpan ClientProgram = TimeSpan.FromMinutes(2);

    /// <summary>How long a stock client may take for what it is told to move.</summary>
    public static readonly TimeSpan StockRun = TimeSpan.FromMinutes(4);

    /// <summary>How long a consumer of committed records waits for the next ones.</summary>
    public static readonly TimeSpan CommittedRead = TimeSpan.FromSeconds(10);

    /// <summary>Lines that are kept of what a tool says.</summary>
    public const int ToolLinesMax = 1000;

    /// <summary>Largest answer that is no fetch.</summary>
    public const int AnswerBytesMax = 256 * 1024;

    /// <summary>What an answer to a fetch may have beyond the bytes asked for: one batch that is larger, and headers.</summary>
    public const int FetchSlackBytes = 2 * 1024 * 1024;

    /// <summary>Requests smaller than this go out together.</summary>
    public const int CoalescedBytes = 64 * 1024;

    /// <summary>Unanswered requests of one connection when requests are sent at a rate.</summary>
    public const int OpenLoopDepth = 16_384;

    /// <summary>Largest latency that is told apart, in nanoseconds.</summary>
    public const long LatencyTicksMax = 60_000_000_000;

    /// <summary>How long a publish of the executable may take.</summary>
    public static readonly TimeSpan Publish = TimeSpan.FromMinutes(15);
}

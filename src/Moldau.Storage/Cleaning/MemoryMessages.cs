using Microsoft.Extensions.Logging;
using Moldau.Protocol;

namespace Moldau.Storage.Cleaning;

/// <summary>The messages that the cleaner logs about memory.</summary>
internal static partial class MemoryMessages
{
    [LoggerMessage(
        9110,
        LogLevel.Error,
        "{Partition}: the compaction has run out of memory {Times} times, and is postponed until the next pass of the scrubber or the next start. Give the node more memory"
    )]
    public static partial void CompactionPostponed(ILogger logger, TopicPartition partition, int times);
}

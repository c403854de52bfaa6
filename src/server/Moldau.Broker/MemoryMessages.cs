using System.Net;
using Microsoft.Extensions.Logging;

namespace Moldau.Broker;

/// <summary>The messages that the broker logs about its memory budget.</summary>
internal static partial class MemoryMessages
{
    [LoggerMessage(
        9100,
        LogLevel.Warning,
        "The memory for {Share} is short: {Used} of {Limit} bytes are in use, and {Waiting} wait. Work has waited or done with less {Times} times. If this persists, give the node more memory"
    )]
    public static partial void MemoryShort(this ILogger logger, string share, long used, long limit, int waiting, int times);

    [LoggerMessage(
        9101,
        LogLevel.Warning,
        "Out of memory in {Work} ({Times} times). The work is repeated. The heap has {Bytes} bytes: give the node more memory"
    )]
    public static partial void OutOfMemory(this ILogger logger, string work, int times, long bytes);

    [LoggerMessage(
        9102,
        LogLevel.Warning,
        "Closed the connection of client '{Client}' from {Remote}: {Reason} ({Times} connections since the last such message)"
    )]
    public static partial void ClosedForMemory(this ILogger logger, string client, EndPoint remote, string reason, int times);

    [LoggerMessage(9103, LogLevel.Warning, "{Key}={Value}: the memory of this node allows only {Bytes} bytes, which apply instead")]
    public static partial void LimitedByMemory(this ILogger logger, string key, long value, long bytes);

    [LoggerMessage(
        9104,
        LogLevel.Warning,
        "moldau.memory.bytes={Value} is more than the heap of {Bytes} bytes that the process may use. The node can run out of memory"
    )]
    public static partial void BudgetExceedsHeap(this ILogger logger, long value, long bytes);

    [LoggerMessage(
        9105,
        LogLevel.Warning,
        "No memory for more state of {Kind}: refused {Times} times, with an error that clients retry. State takes {Used} of {Limit} bytes, {Held} of them for {Kind}; new clients are refused from {NewLimit} on. Existing ones are served. Give the node more memory, or have unused state expire sooner"
    )]
    public static partial void StateRefused(this ILogger logger, string kind, int times, long used, long limit, long held, long newLimit);

    [LoggerMessage(9106, LogLevel.Warning, "State that cannot be refused exceeds its share, and the node may run out of memory. {Need}")]
    public static partial void StateExceedsShare(this ILogger logger, string need);
}

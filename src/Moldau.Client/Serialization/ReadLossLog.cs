using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Moldau.Client.Serialization;

/// <summary>Warns of data that deserializers leave out, once for each topic, type and reason. Thread-safe.</summary>
internal sealed class ReadLossLog(ILogger logger)
{
    // Reasons name the members of records, of which there can be any number.
    private const int WarningsMax = 100;

    private readonly ConcurrentDictionary<(string Topic, Type Type, string Reason), bool> reported = new();

    public void Report(string topic, Type type, string reason)
    {
        if (!reported.ContainsKey((topic, type, reason)) && reported.Count < WarningsMax && reported.TryAdd((topic, type, reason), true))
            logger.ValuesNotRead(topic, type, reason);
    }
}

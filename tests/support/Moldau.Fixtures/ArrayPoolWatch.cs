using System.Collections.Concurrent;
using System.Diagnostics.Tracing;

namespace Moldau.Fixtures;

/// <summary>
/// Watches the shared array pools while the tests of an assembly run, and fails at the end if an array was returned twice. Such an array
/// gets two owners, and what one writes the other one sends or stores: mostly in another test, and rarely.
/// </summary>
public sealed class ArrayPoolWatch : EventListener
{
    private const int Rented = 1,
        Returned = 3;

    private readonly ConcurrentDictionary<(int Array, int Size, int Pool), int> owners = new();
    private readonly ConcurrentQueue<string> faults = new();

    /// <inheritdoc/>
    /// <exception cref="InvalidOperationException">An array was returned twice.</exception>
    public override void Dispose()
    {
        base.Dispose();
        if (!faults.IsEmpty)
            throw new InvalidOperationException(string.Join(Environment.NewLine, faults));
    }

    /// <inheritdoc/>
    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == "System.Buffers.ArrayPoolEventSource")
            EnableEvents(eventSource, EventLevel.Verbose);
    }

    /// <inheritdoc/>
    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData is not { EventId: Rented or Returned, Payload: [int array, int size, int pool, ..] })
            return;
        if (eventData.EventId == Rented)
        {
            owners.AddOrUpdate((array, size, pool), 1, static (_, count) => count + 1);
        }
        else if (owners.TryGetValue((array, size, pool), out int count)) // others were rented before the watch began
        {
            owners[(array, size, pool)] = Math.Max(0, count - 1);
            if (count == 0)
                faults.Enqueue(
                    $"An array of {size} elements was returned to its pool twice, the second time here:{Environment.NewLine}{Environment.StackTrace}"
                );
        }
    }
}

namespace Moldau.Runtime;

/// <summary>
/// Keeps idle objects in a stack for each socket thread, and in a shared one. A request may end on another loop than it began, so a stack
/// that is empty or full exchanges half of its capacity with the shared one, as the magazines of a slab allocator do. Thread-safe.
/// </summary>
/// <param name="perLoop">The capacity of a loop's stack.</param>
/// <param name="shared">The capacity of the shared stack.</param>
internal sealed class LoopPool<T>(int perLoop, int shared)
    where T : class
{
    private readonly PerLoop<Magazine> magazines = new(new Magazine(shared), () => new Magazine(perLoop));

    /// <summary>Returns an idle object; null if there is none.</summary>
    public T? Take()
    {
        Magazine own = magazines.Current;
        lock (own.Gate)
        {
            if (own.Idle.Count == 0 && own != magazines.Shared)
                Exchange(magazines.Shared, own);
            return own.Idle.TryPop(out T? item) ? item : null;
        }
    }

    /// <summary>Adds an idle object. Returns false if there is no room for it.</summary>
    public bool TryReturn(T item)
    {
        Magazine own = magazines.Current;
        lock (own.Gate)
        {
            if (own.IsFull && own != magazines.Shared)
                Exchange(own, magazines.Shared);
            if (own.IsFull)
                return false;
            own.Idle.Push(item);
            return true;
        }
    }

    private void Exchange(Magazine from, Magazine to)
    {
        lock (magazines.Shared.Gate)
        {
            for (int left = (perLoop + 1) / 2; left > 0 && !to.IsFull && from.Idle.TryPop(out T? item); left--)
                to.Idle.Push(item);
        }
    }

    private sealed class Magazine(int capacity)
    {
        public Lock Gate { get; } = new();

        // With its whole capacity, so that returning an object needs no memory.
        public Stack<T> Idle { get; } = new(capacity);

        public bool IsFull => Idle.Count == capacity;
    }
}

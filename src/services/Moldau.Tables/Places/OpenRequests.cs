namespace Moldau.Tables.Places;

/// <summary>Tracks the requests that wait for a store, which takes minutes to fail if it accepts them and does not answer. Thread-safe.</summary>
internal sealed class OpenRequests(TimeProvider time)
{
    private readonly LinkedList<long> began = [];

    /// <summary>Gets how long the oldest request has been waiting; zero if there is none.</summary>
    public TimeSpan LongestWait
    {
        get
        {
            lock (began)
                return began.First is { } oldest ? time.GetElapsedTime(oldest.Value) : TimeSpan.Zero;
        }
    }

    public async Task<T> RunAsync<T>(Func<Task<T>> request)
    {
        LinkedListNode<long> entry;
        lock (began)
            entry = began.AddLast(time.GetTimestamp());
        try
        {
            return await request();
        }
        finally
        {
            lock (began)
                began.Remove(entry);
        }
    }
}

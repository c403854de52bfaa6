namespace Moldau.Client.Producing;

/// <summary>Keeps the calls for a topic in their order while one of them waits for its serializer. Thread-safe.</summary>
internal sealed class TopicTurns
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, LinkedList<TaskCompletionSource>> topics = new(StringComparer.Ordinal);
    private volatile bool hasAny;

    /// <summary>Returns whether a call for a topic has to queue. Usually takes no lock, because producers ask for every record.</summary>
    public bool Has(string topic)
    {
        if (!hasAny)
            return false;
        lock (gate)
            return topics.ContainsKey(topic);
    }

    /// <summary>Queues a call, until the result is disposed.</summary>
    /// <exception cref="KafkaException"><see cref="Limits.WaitingCalls"/> calls wait already.</exception>
    public Turn Enter(string topic)
    {
        var due = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (!topics.TryGetValue(topic, out LinkedList<TaskCompletionSource>? calls))
            {
                topics.Add(topic, calls = []);
                due.SetResult();
            }

            if (calls.Count >= Limits.WaitingCalls)
                throw new KafkaException(
                    Protocol.ErrorCode.ThrottlingQuotaExceeded,
                    $"{calls.Count} records are already waiting for a serializer of topic '{topic}'"
                );
            hasAny = true;
            return new Turn(this, topic, calls.AddLast(due));
        }
    }

    private void Leave(string topic, LinkedListNode<TaskCompletionSource> call)
    {
        lock (gate)
        {
            LinkedList<TaskCompletionSource> calls = call.List!;
            calls.Remove(call);
            if (calls.First is { } next)
                next.Value.TrySetResult();
            else
                topics.Remove(topic);
            hasAny = topics.Count > 0;
        }
    }

    /// <summary>Represents the place of a call in the queue of its topic.</summary>
    internal readonly struct Turn(TopicTurns owner, string topic, LinkedListNode<TaskCompletionSource> call) : IDisposable
    {
        /// <summary>Gets a task that ends when all earlier calls have left the queue.</summary>
        public Task Due => call.Value.Task;

        public void Dispose() => owner.Leave(topic, call);
    }
}

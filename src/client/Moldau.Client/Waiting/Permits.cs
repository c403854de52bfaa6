using Moldau.Protocol;

namespace Moldau.Client.Waiting;

/// <summary>Represents a counting semaphore for amounts, such as bytes, which are granted in the order of the calls. Thread-safe.</summary>
/// <remarks>
/// The continuations of callers run in any order. Work that has to keep the order of the calls is passed to
/// <see cref="AcquireAsync(long, Action, CancellationToken)"/>.
/// </remarks>
internal sealed class Permits
{
    private readonly long total;
    private readonly Lock gate = new();
    private readonly LinkedList<Waiter> waiters = [];
    private long free;
    private bool isServing;

    public Permits(long total)
    {
        this.total = total;
        free = total;
    }

    /// <summary>Gets whether a caller waits. Takes no lock, so that it can be called with a lock that the work of callers takes.</summary>
    public bool HasWaiters => waiters.Count > 0;

    /// <summary>Gets the amount that is taken.</summary>
    public long Used
    {
        get
        {
            lock (gate)
                return total - free;
        }
    }

    /// <summary>Takes <paramref name="amount"/> if it is available and no other caller waits.</summary>
    public bool TryAcquire(long amount)
    {
        lock (gate)
        {
            if (waiters.Count > 0 || free < Needed(amount))
                return false;
            free -= amount;
            return true;
        }
    }

    /// <summary>
    /// Takes <paramref name="amount"/> as soon as it is available. An amount above the total is granted while nothing else is taken. With
    /// an amount of 0, waits only for the earlier callers.
    /// </summary>
    /// <exception cref="KafkaException"><see cref="Limits.PermitWaiters"/> callers wait already.</exception>
    public Task AcquireAsync(long amount, CancellationToken cancellation) => AcquireAsync(amount, static () => { }, cancellation);

    /// <summary>
    /// Takes <paramref name="amount"/> as <see cref="AcquireAsync(long, CancellationToken)"/> does, and then runs <paramref name="work"/>,
    /// before a later caller gets its amount.
    /// </summary>
    /// <param name="amount">The amount.</param>
    /// <param name="work">The work, which must not block: it runs on the thread that has released the amount, and further callers wait for
    /// the lock. The returned task has its exception.</param>
    /// <param name="cancellation">Stops waiting. Has no effect after the amount was taken.</param>
    /// <exception cref="KafkaException"><see cref="Limits.PermitWaiters"/> callers wait already.</exception>
    public Task AcquireAsync(long amount, Action work, CancellationToken cancellation)
    {
        LinkedListNode<Waiter> node;
        lock (gate)
        {
            if (amount > 0 && waiters.Count >= Limits.PermitWaiters)
                throw new KafkaException(ErrorCode.ThrottlingQuotaExceeded, $"{waiters.Count} callers are already waiting");
            node = waiters.AddLast(new Waiter(amount, work));
            Serve();
        }

        return node.Value.Done.Task is { IsCompleted: true } done ? done : WaitAsync(node, cancellation);
    }

    /// <summary>Returns an amount and serves the callers that wait for it.</summary>
    public void Release(long amount)
    {
        lock (gate)
        {
            free += amount;
            Serve();
        }
    }

    private long Needed(long amount) => Math.Min(amount, total);

    private async Task WaitAsync(LinkedListNode<Waiter> node, CancellationToken cancellation)
    {
        using CancellationTokenRegistration registration = cancellation.UnsafeRegister(_ => Cancel(node, cancellation), null);
        await node.Value.Done.Task;
    }

    private void Cancel(LinkedListNode<Waiter> node, CancellationToken cancellation)
    {
        lock (gate)
        {
            if (node.List is null)
                return;
            waiters.Remove(node);
            Serve();
        }

        node.Value.Done.SetCanceled(cancellation);
    }

    // With the lock held: otherwise callers would have to queue behind the work of others although enough is left, and others again behind
    // them.
    private void Serve()
    {
        // Work that fails releases its amount.
        if (isServing)
            return;
        isServing = true;
        while (waiters.First is { Value: var next } && free >= Needed(next.Amount))
        {
            free -= next.Amount;
            waiters.RemoveFirst();
            next.Run();
        }

        isServing = false;
    }

    private sealed class Waiter(long amount, Action work)
    {
        public long Amount => amount;

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Run()
        {
            try
            {
                work();
                Done.SetResult();
            }
            catch (Exception e)
            {
                Done.SetException(e);
            }
        }
    }
}

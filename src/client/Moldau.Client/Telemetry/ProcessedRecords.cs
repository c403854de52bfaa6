namespace Moldau.Client.Telemetry;

/// <summary>
/// Measures and traces the loop body of the caller. Its activity begins when the loop reads <see cref="IAsyncEnumerator{T}.Current"/>, which
/// is a synchronous call of the caller: an activity that begins in an async method, such as an iterator, is not the current one of its caller.
/// </summary>
internal sealed class ProcessedRecords<T>(IAsyncEnumerable<T> records, ConsumerTelemetry telemetry, Func<T, TracedRecord> traced)
    : IAsyncEnumerable<T>
{
    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        new Enumerator(records.GetAsyncEnumerator(cancellationToken), telemetry, traced);

    private sealed class Enumerator(IAsyncEnumerator<T> records, ConsumerTelemetry telemetry, Func<T, TracedRecord> traced)
        : IAsyncEnumerator<T>
    {
        private bool hasBegun = true;

        public T Current
        {
            get
            {
                T current = records.Current;
                if (!hasBegun)
                    telemetry.Begin(traced(current));
                hasBegun = true;
                return current;
            }
        }

        public ValueTask<bool> MoveNextAsync()
        {
            telemetry.End();
            hasBegun = false;
            return records.MoveNextAsync();
        }

        public ValueTask DisposeAsync()
        {
            telemetry.End();
            return records.DisposeAsync();
        }
    }
}

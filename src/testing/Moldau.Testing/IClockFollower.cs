namespace Moldau.Testing;

/// <summary>Represents work beside a <see cref="TestKafka"/> that goes by its clock, and is disposed with it.</summary>
internal interface IClockFollower : IAsyncDisposable
{
    /// <summary>Waits until all that is due by the clock has been done.</summary>
    /// <exception cref="TimeoutException">It is not done in time.</exception>
    Task CatchUpAsync(TimeSpan timeout);
}

namespace Moldau.Runtime;

/// <summary>Specifies when a <see cref="BackgroundLoop"/> takes its next turn.</summary>
public readonly record struct NextTurn
{
    private NextTurn(TimeSpan pause, bool isWakeable, bool isRetry = false) => (Pause, IsWakeable, IsRetry) = (pause, isWakeable, isRetry);

    /// <summary>Gets the turn that only <see cref="BackgroundLoop.Wake"/> begins. Until then the loop has neither a task nor a timer.</summary>
    public static NextTurn WhenWoken => new(Timeout.InfiniteTimeSpan, isWakeable: true);

    /// <summary>Gets the turn that begins at once.</summary>
    public static NextTurn Now => default;

    /// <summary>Gets the turn after a failed one. The pause doubles from 50 to 200 ms, and waking does not shorten it.</summary>
    public static NextTurn Retry => new(TimeSpan.Zero, isWakeable: false, isRetry: true);

    internal TimeSpan Pause { get; }

    internal bool IsWakeable { get; }

    internal bool IsRetry { get; }

    /// <summary>Returns the turn that begins after a pause, which waking does not shorten.</summary>
    public static NextTurn After(TimeSpan pause) => new(Bounded(pause), isWakeable: false);

    /// <summary>Returns the turn that begins after a pause, or earlier if the loop is woken.</summary>
    public static NextTurn Within(TimeSpan pause) => new(Bounded(pause), isWakeable: true);

    /// <summary>Returns the turn that begins after some milliseconds, or earlier if the loop is woken.</summary>
    public static NextTurn WithinMs(long pauseMs) => Within(TimeSpan.FromMilliseconds(Math.Clamp(pauseMs, 0, int.MaxValue)));

    // A timer is limited to 49 days. Turns check the time themselves.
    private static TimeSpan Bounded(TimeSpan pause) => new(Math.Clamp(pause.Ticks, 0, int.MaxValue * TimeSpan.TicksPerMillisecond));
}

namespace Moldau.Runtime;

/// <summary>The monotonic clock, which does not jump when the clock of the machine is set.</summary>
public static class MonotonicTime
{
    extension(TimeProvider time)
    {
        /// <summary>Gets the time since an arbitrary moment in milliseconds.</summary>
        public long MonotonicMs => (long)time.GetElapsedTime(0).TotalMilliseconds;
    }
}

namespace Moldau.Security.Quotas;

/// <summary>Represents the time over which a quota is measured.</summary>
/// <param name="Count">The number of windows, the current one included: <c>quota.window.num</c>.</param>
/// <param name="SizeMs">The length of each: <c>quota.window.size.seconds</c>.</param>
public readonly record struct QuotaWindows(int Count, long SizeMs)
{
    /// <summary>Gets the time after which an event no longer counts.</summary>
    public long TotalMs => Count * SizeMs;
}

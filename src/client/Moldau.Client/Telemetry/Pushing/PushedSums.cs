namespace Moldau.Client.Telemetry.Pushing;

/// <summary>
/// Remembers the totals that brokers know, for those that want differences. A push that has failed leaves its differences to the next one.
/// </summary>
internal sealed class PushedSums
{
    private Dictionary<string, double> known = new(StringComparer.Ordinal),
        next = new(StringComparer.Ordinal);

    /// <summary>Returns the difference of a total to the last push.</summary>
    public double TakeDifference(string key, double total)
    {
        next[key] = total;
        return total - known.GetValueOrDefault(key);
    }

    /// <summary>Begins a push.</summary>
    public void Begin() => next.Clear();

    /// <summary>Notes that the broker has the values of the push.</summary>
    public void Confirm() => (known, next) = (next, known);
}

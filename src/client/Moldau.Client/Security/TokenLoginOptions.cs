using System.Globalization;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Security;

/// <summary>
/// Represents how access tokens are fetched and replaced: the properties <c>sasl.login.…</c> of Kafka's clients, with their defaults.
/// </summary>
internal sealed record TokenLoginOptions
{
    // HttpClient accepts int.MaxValue for the sum of two time limits.
    private const int LongestMs = int.MaxValue / 2;

    /// <summary>Gets how long a connection to the endpoint may take; null: as long as the whole request.</summary>
    public TimeSpan? ConnectTimeout { get; init; }

    /// <summary>Gets how long the answer may take; null: <see cref="Limits.TokenRequestTime"/>.</summary>
    public TimeSpan? ReadTimeout { get; init; }

    /// <summary>Gets the pause after a failed request. Doubles with each further failure.</summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets the longest pause after a failed request.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets the part of a token's life after which it is replaced.</summary>
    public double RefreshWindowFactor { get; init; } = 0.8;

    /// <summary>
    /// Gets the largest random part of a token's life that is added to <see cref="RefreshWindowFactor"/>, so that not all clients ask at
    /// the same time.
    /// </summary>
    public double RefreshWindowJitter { get; init; } = 0.05;

    /// <summary>Gets how long a token is used at least.</summary>
    public TimeSpan RefreshMinPeriod { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Gets how long before its expiry a token is replaced at the latest.</summary>
    public TimeSpan RefreshBuffer { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Reads Kafka's properties.</summary>
    /// <param name="get">Returns the value of a property; null if the property is missing.</param>
    /// <param name="defaults">The values of missing properties; null for those of Kafka.</param>
    /// <exception cref="FormatException">A property has an invalid value.</exception>
    public static TokenLoginOptions FromProperties(Func<string, string?> get, TokenLoginOptions? defaults = null)
    {
        double? Number(string key, double most) =>
            get(key)?.Trim() is not { Length: > 0 } text ? null
            : double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double number) && number <= most
                ? number
            : throw new KafkaPropertyException(key, text, $"expected a number from 0 to {most.ToString(CultureInfo.InvariantCulture)}");
        TimeSpan? Time(string key, int unitMs = 1) =>
            Number(key, int.MaxValue) is { } number ? TimeSpan.FromMilliseconds(Math.Min(number * unitMs, LongestMs)) : null;
        // As in Java, 0 is no limit of its own.
        TimeSpan? Limit(string key, TimeSpan? former) => (Time(key) ?? former) is { Ticks: > 0 } time ? time : null;
        defaults ??= new TokenLoginOptions();
        return new TokenLoginOptions
        {
            ConnectTimeout = Limit("sasl.login.connect.timeout.ms", defaults.ConnectTimeout),
            ReadTimeout = Limit("sasl.login.read.timeout.ms", defaults.ReadTimeout),
            RetryBackoff = Time("sasl.login.retry.backoff.ms") ?? defaults.RetryBackoff,
            RetryBackoffMax = Time("sasl.login.retry.backoff.max.ms") ?? defaults.RetryBackoffMax,
            RefreshWindowFactor = Number("sasl.login.refresh.window.factor", 1) ?? defaults.RefreshWindowFactor,
            RefreshWindowJitter = Number("sasl.login.refresh.window.jitter", 1) ?? defaults.RefreshWindowJitter,
            RefreshMinPeriod = Time("sasl.login.refresh.min.period.seconds", 1000) ?? defaults.RefreshMinPeriod,
            RefreshBuffer = Time("sasl.login.refresh.buffer.seconds", 1000) ?? defaults.RefreshBuffer,
        };
    }

    /// <summary>Returns the pause after a number of failed requests.</summary>
    public TimeSpan PauseAfter(int failures) => Backoff.WithoutJitter(RetryBackoff, RetryBackoffMax, failures - 1);

    /// <summary>Returns after which time a token is replaced, as Kafka's clients compute it.</summary>
    /// <param name="life">The time until the token expires.</param>
    /// <param name="random">A random number from 0 to 1.</param>
    public TimeSpan RefreshAfter(TimeSpan life, double random)
    {
        TimeSpan usual = life * Math.Min(RefreshWindowFactor + (RefreshWindowJitter * random), 1);
        // A token that lives for less has room for neither.
        if (RefreshMinPeriod + RefreshBuffer > life)
            return usual;
        TimeSpan latest = life - RefreshBuffer;
        return usual > latest ? latest
            : usual < RefreshMinPeriod ? RefreshMinPeriod
            : usual;
    }
}

namespace Moldau.Registry.State;

/// <summary>
/// Bounds the work of a request. The unit is a character of a schema that is parsed or compared: a small request can name many large schemas.
/// </summary>
/// <param name="isQuick">Whether the caller cannot wait for more than some milliseconds.</param>
internal sealed class WorkBudget(bool isQuick)
{
    /// <summary>The work of some milliseconds.</summary>
    public const int QuickMax = 200_000;

    /// <summary>The work of some seconds: a transitive comparison with a thousand versions of 30 KB.</summary>
    public const int Max = 100_000_000;

    private long spent;

    /// <summary>Counts work, before it is done.</summary>
    /// <exception cref="RegistryException">The request needs too much.</exception>
    /// <exception cref="SlowRequestException">The request needs more than the caller can wait for.</exception>
    public void Spend(long characters)
    {
        spent += characters;
        if (isQuick && spent > QuickMax)
            throw new SlowRequestException();
        if (spent > Max)
            throw RegistryException.TooLarge(
                $"the request would parse and compare more than {Max} characters of schemas. Use fewer references or tags, or a compatibility level that is not transitive, or delete old versions"
            );
    }
}

/// <summary>The exception that ends the attempt to handle a request quickly.</summary>
internal sealed class SlowRequestException : Exception;

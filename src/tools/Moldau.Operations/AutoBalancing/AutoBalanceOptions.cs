namespace Moldau.Operations.AutoBalancing;

/// <summary>Represents the settings of automatic balancing.</summary>
/// <param name="Delay">How long load has to stay uneven.</param>
/// <param name="BytesPerSecond">The limit for the copies of each broker.</param>
internal sealed record AutoBalanceOptions(TimeSpan Delay, long BytesPerSecond)
{
    /// <summary>The key that turns it on. This project does not know the configuration of nodes, and asks brokers for it.</summary>
    public const string EnableKey = "moldau.auto.balance.enable";
}

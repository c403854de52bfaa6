namespace Sales;

/// <summary>Rates sales. After a crash it can be asked about a sale again.</summary>
public interface IFraudCheck
{
    Task<Score> ScoreAsync(Sale sale, CancellationToken cancellation);
}

/// <summary>Finds every sale above 1,000 suspicious, and takes as long as a call of a service nearby.</summary>
public sealed class FraudCheck : IFraudCheck
{
    public async Task<Score> ScoreAsync(Sale sale, CancellationToken cancellation)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(2), cancellation);
        return new Score(sale, Risk: sale.Total > 1000 ? 1 : 0);
    }
}

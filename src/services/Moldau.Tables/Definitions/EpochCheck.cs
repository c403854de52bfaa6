using System.Globalization;
using System.Text;
using Moldau.Tables.Decoding;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Definitions;

/// <summary>Finds a timestamp that was declared with the wrong unit, which would fill its column with valid and wrong times.</summary>
internal static class EpochCheck
{
    private const double SecondsPerYear = 365.2425 * 24 * 3600;

    /// <param name="table">A valid definition.</param>
    /// <exception cref="TableException">Most values are times of this century in another unit.</exception>
    public static void Check(TableDefinition table, List<Payload> values)
    {
        foreach ((string field, TimeUnit unit) in (table.EpochFields ?? []).Select(DefinitionSchema.ParseEpoch))
        {
            double[] numbers = [.. values.Select(value => NumberOf(value, field, table.Mode)).OfType<double>().Order()];
            if (numbers.Length == 0)
                continue;
            double median = numbers[numbers.Length / 2];
            foreach (TimeUnit other in Enum.GetValues<TimeUnit>().Where(each => each != unit && YearOf(median, each) is >= 2000 and < 2100))
                throw new TableException(
                    TableFailure.Invalid,
                    $"in {Word(unit)}, the latest values of '{field}' are in the year {YearOf(median, unit)}: declare {field}={Word(other)}, or "
                        + $"give the field the format epoch-{Word(unit)} in a JSON Schema if that is right"
                );
        }
    }

    private static string Word(TimeUnit unit) => unit.ToString().ToLowerInvariant();

    private static long YearOf(double number, TimeUnit unit) =>
        (long)Math.Floor(1970 + (number / Math.Pow(1000, (int)unit) / SecondsPerYear));

    private static double? NumberOf(Payload value, string field, TableMode mode)
    {
        ReadOnlySpan<byte> json = JsonDecoders.RowOf(value.Bytes.Span, mode == TableMode.Debezium, []);
        foreach (string name in field.Split('.'))
            json = JsonParts.Find(json, Encoding.UTF8.GetBytes(name));
        return double.TryParse(json, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) ? number : null;
    }
}

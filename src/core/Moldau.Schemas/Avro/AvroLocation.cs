namespace Moldau.Schemas.Avro;

/// <summary>Represents a place in a schema, which messages show as a JSON pointer such as <c>/fields/0/type</c>.</summary>
internal sealed class AvroLocation
{
    private readonly List<string> segments = [];

    public AvroLocation Enter(string segment)
    {
        segments.Add(segment);
        return this;
    }

    public AvroLocation Leave()
    {
        segments.RemoveAt(segments.Count - 1);
        return this;
    }

    public void Clear() => segments.Clear();

    public override string ToString() =>
        "/" + string.Join('/', segments.Select(static segment => segment.Replace("~", "~0").Replace("/", "~1")));
}

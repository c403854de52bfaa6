using System.Net;
using System.Text;
using Moldau.Http;

namespace Moldau.Web;

/// <summary>Represents the fields in the query of a URL and in the body of a form.</summary>
internal sealed class FormFields
{
    /// <summary>The field that names the outcome of a form, which only the first page after it shows.</summary>
    public const string Done = "done";

    private readonly Dictionary<string, string> values = new(StringComparer.Ordinal);

    /// <summary>Reads the fields of a request.</summary>
    public FormFields(HttpRequest request)
    {
        // Browsers send the ends of typed lines as two characters. They leave an address as it is.
        foreach ((string name, string value) in Parse(request.Body))
            values[name] = value.Replace("\r\n", "\n", StringComparison.Ordinal);
        foreach ((string name, string value) in Parse(Encoding.UTF8.GetBytes(request.Query)))
            values[name] = value;
    }

    /// <summary>Returns a field without blanks around it; empty if it is missing. Not for names, in which blanks count.</summary>
    public string this[string name] => Exact(name).Trim();

    /// <summary>Returns a query with its question mark. Empty fields are left out.</summary>
    public static string QueryOf(IEnumerable<(string Name, string Value)> fields)
    {
        IEnumerable<string> pairs = fields
            .Where(static field => field.Value.Length > 0)
            .Select(static field => $"{Uri.EscapeDataString(field.Name)}={Uri.EscapeDataString(field.Value)}");
        return $"?{string.Join('&', pairs)}";
    }

    /// <summary>Returns a field as it was typed; empty if it is missing.</summary>
    public string Exact(string name) => values.GetValueOrDefault(name, "");

    /// <summary>Returns the address of the same page with other values for some fields.</summary>
    public string With(params (string Name, string Value)[] changes)
    {
        Dictionary<string, string> changed = new(values, StringComparer.Ordinal) { [Done] = "" };
        foreach ((string name, string value) in changes)
            changed[name] = value;
        return QueryOf(changed.Select(static field => (field.Key, field.Value)));
    }

    private static List<(string Name, string Value)> Parse(ReadOnlyMemory<byte> text)
    {
        List<(string, string)> fields = [];
        foreach (Range range in text.Span.Split((byte)'&'))
        {
            ReadOnlySpan<byte> pair = text.Span[range];
            int equals = pair.IndexOf((byte)'=');
            if (!pair.IsEmpty)
                fields.Add(equals < 0 ? (Decode(pair), "") : (Decode(pair[..equals]), Decode(pair[(equals + 1)..])));
        }

        return fields;
    }

    private static string Decode(ReadOnlySpan<byte> text) =>
        Encoding.UTF8.GetString(WebUtility.UrlDecodeToBytes(text.ToArray(), 0, text.Length));
}

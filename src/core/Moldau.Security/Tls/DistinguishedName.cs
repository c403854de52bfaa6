using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Moldau.Security.Tls;

/// <summary>
/// Writes the distinguished name of a certificate as Java does (RFC 2253), because it becomes the name of a principal:
/// <c>CN=alice,OU=Sales,C=CH</c>. ACLs, quotas and mapping rules written for Kafka depend on every character.
/// </summary>
public static class DistinguishedName
{
    private const string Escaped = ",=+<>#;\"\\";

    /// <summary>Returns the name in text form.</summary>
    public static string ToText(X500DistinguishedName name)
    {
        var text = new StringBuilder();
        foreach (X500RelativeDistinguishedName part in name.EnumerateRelativeDistinguishedNames(reversed: true))
        {
            if (text.Length > 0)
                text.Append(',');
            AsnReader attributes = new AsnReader(part.RawData, AsnEncodingRules.BER).ReadSetOf(skipSortOrderValidation: true);
            for (bool isFirst = true; attributes.HasData; isFirst = false)
            {
                if (!isFirst)
                    text.Append('+');
                AppendAttribute(text, attributes.ReadSequence());
            }
        }

        return text.ToString();
    }

    private static void AppendAttribute(StringBuilder text, AsnReader attribute)
    {
        string type = attribute.ReadObjectIdentifier();
        string? keyword = KeywordOf(type);
        text.Append(keyword ?? type).Append('=');
        ReadOnlyMemory<byte> encoded = attribute.PeekEncodedValue();
        if (keyword is not null && TryReadString(attribute, out string value))
            AppendEscaped(text, value);
        else
            text.Append('#').Append(Convert.ToHexStringLower(encoded.Span));
    }

    // Many authorities write characters that the type does not allow, such as an underscore in a PrintableString. Like Java, this reads
    // them all the same.
    private static bool TryReadString(AsnReader attribute, out string value)
    {
        Asn1Tag tag = attribute.PeekTag();
        Encoding? encoding = tag.TagClass == TagClass.Universal && !tag.IsConstructed ? EncodingOf((UniversalTagNumber)tag.TagValue) : null;
        value = encoding?.GetString(attribute.PeekContentBytes().Span) ?? "";
        return encoding is not null;
    }

    private static Encoding? EncodingOf(UniversalTagNumber type) =>
        type switch
        {
            UniversalTagNumber.UTF8String => Encoding.UTF8,
            UniversalTagNumber.BMPString => Encoding.BigEndianUnicode,
            UniversalTagNumber.PrintableString
            or UniversalTagNumber.IA5String
            or UniversalTagNumber.T61String
            or UniversalTagNumber.GeneralString => Encoding.Latin1,
            _ => null,
        };

    private static void AppendEscaped(StringBuilder text, string value)
    {
        int first = value.Length - value.TrimStart(' ').Length,
            last = value.TrimEnd(' ').Length;
        for (int i = 0; i < value.Length; i++)
        {
            if (value[i] == '\0')
            {
                text.Append("\\00");
                continue;
            }

            if (Escaped.Contains(value[i]) || i < first || i >= last)
                text.Append('\\');
            text.Append(value[i]);
        }
    }

    // The keywords of RFC 2253. Java writes all other types as numbers.
    private static string? KeywordOf(string type) =>
        type switch
        {
            "2.5.4.3" => "CN",
            "2.5.4.6" => "C",
            "2.5.4.7" => "L",
            "2.5.4.8" => "ST",
            "2.5.4.9" => "STREET",
            "2.5.4.10" => "O",
            "2.5.4.11" => "OU",
            "0.9.2342.19200300.100.1.25" => "DC",
            "0.9.2342.19200300.100.1.1" => "UID",
            _ => null,
        };
}

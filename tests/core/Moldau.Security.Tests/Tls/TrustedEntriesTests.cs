using System.Security.Cryptography;
using System.Security.Cryptography.Pkcs;
using System.Security.Cryptography.X509Certificates;
using Moldau.Fixtures.Certificates;
using Moldau.Security.Tls;

namespace Moldau.Security.Tests.Tls;

/// <summary>
/// Truststores that hold a key too, as Java's keytool writes them. The certificate "node" was issued by "CA", which is in the chain of the
/// key; "Other" is a trusted entry. The expected names are those that Java's trust manager accepts.
/// </summary>
public sealed class TrustedEntriesTests
{
    // keytool -genkeypair -alias node -keyalg EC -dname CN=node; the certificate of "CA" is imported with its reply, and "Other"
    // with -importcert.
    private const string Pkcs12 =
        "MIIHPAIBAzCCBuYGCSqGSIb3DQEHAaCCBtcEggbTMIIGzzCCASYGCSqGSIb3DQEHAaCCARcEggETMIIBDzCCAQsGCyqGSIb3DQEMCgECoIG9MIG6MGYGCSqG"
        + "SIb3DQEFDTBZMDgGCSqGSIb3DQEFDDArBBSTEbCtDqud2xtymce94A80x5RkswICJxACASAwDAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEFv1Ci+RVW3b"
        + "QuHiq14chu0EUMMIr7uPwChcrOuM6succsfe1JMgAX292ZyrTEbR/XFuGswFNHlEwM6nHhihX5apH4bgIuoKLpwuoMJuRouXTxK+XRRxqpL1sSCRqekxP1I7"
        + "MTwwFwYJKoZIhvcNAQkUMQoeCABuAG8AZABlMCEGCSqGSIb3DQEJFTEUBBJUaW1lIDE3OTc5NDUxNzA2ODUwggWhBgkqhkiG9w0BBwagggWSMIIFjgIBADCC"
        + "BYcGCSqGSIb3DQEHATBmBgkqhkiG9w0BBQ0wWTA4BgkqhkiG9w0BBQwwKwQUIUvODB/d8jC2oKgfX00IVJGZVCQCAicQAgEgMAwGCCqGSIb3DQIJBQAwHQYJ"
        + "YIZIAWUDBAEqBBDry26UnOnbBaMGGUHIk3IrgIIFEM8RyL4RVyOkGQ0zcmV2ENe4+QJciW1wwZFbPZPIip6vGew74qL/jdQE4wNnfMm3/hCCnsl+F80Sz7kz"
        + "fFwZ8ZK6ywDLz2iT1I8t894u0uXV+BColtuK0K1e7UZ5wKU+vKx0qjrq8D1hKjMc7DhKwr349x/00xuLYsN9DJGpZK6wC2cIpH7vwR9wLJQIKBLTBSp+KW+J"
        + "Hwj5yydeOUayrycmQEW8HQ39N/DF+aeZWszcaIPoBfktEmDB7zZbFVxVQ07zyfAHpf4uZxOJcjyOytSK7AuPk6mqALd7FyUuhQTTnC20aOF8DvTSvjY55pIo"
        + "v3bMomuoj2JkQDMkoPe/1wAPgUErPBFnHdt8tUh/8N7pkrusY7RAqDqPAxP1tX+Zjja33SpChDr8CTI3yBamgNTbCNn1GnkZrCiGAkBM16lKkoRvvbHSoZSA"
        + "HFapoBHrJ7zNHjRWsIn+NxqI0FYzrNkZI323dYpawuY2jO8P0RuANQBwwYB5SeXfAWO3ewjFOPVaNRfaAEeSg9XQIau/Yeyzt8QoK4B1tU41LjcilF5ETehf"
        + "Qv5clcYDZt+aP2pP2eGeP7cEGYFcH/asD/djJWPJfOjaZBkikOkBnhyCYDY4j8LeK7u7+lkWL6wihgPzdCNDQzEG1jF/kecFdgHMc1g7KrTwIDUmqd27Tv3V"
        + "9SNt3ddiBcRTgYTQ8wyDe0075TEQTmwmxkzjdht4GhhVMCSv7L7OhsrFjEfDodVLf7bZ7fFiJChR5XWcPXIZx5t/NF8x0iCymJb4gftuLe9BbtoiR64vNGbf"
        + "8Q8+2VBAfnrt24L+xfNyrDPRbgmmC8TJVYha+y6YIzwuVtOsjNyZhHpvvCI/NFr8k3+W3GjJZWzKxdr2J1Y5pEVJ0Z9UnjBtT3pY/V5nL5yI0dZGxslbLbGj"
        + "IULDSm6DiVIIhcY15xRgM1allVmR4fy+PPblQo7ewTlELf01BN3zCf51e+sacg7AUKvEuU/ThqhQ3+N6UdtFSQFIrXkvwh1EVBa1pSY+tl8j/DqQjdgarpKM"
        + "+oMb7ladn3kqw3WFACjsRso8h5eaurMIhVQz0UQyvINBn4ZFuJNSEsEA2qKL4JDQy38EDvhD5CW1OxpeK8R8KPHGkhy4nioIOLbhLhXHfulDBaLeL0e5iguZ"
        + "YZS3Yl1Qm3VGASFxtWyQ+HihC75pgYYOj0QnB7bFca4iz8VTmmIKjHvFawU9uTijdHeOqBhvA3ffI0kVy5g2LaNY5dFRcghQHLmheBr0an4UCFKiYXCNMQ3a"
        + "1ZWIewPA2aLx5XC7YxQpoLEREwxJdFUlrn4rly7IRA7vpS1MjjrE7blOrEPF1df27qFpPNhXTK3K5qhhj1p5wcGIbWk/xK70bidm/fdrmLkB6G5VfvgMx29P"
        + "tpZvf96kxWFlMBgYkdmvF03H+QGbSvUeLZMGJn2gIzR734vPfuzkx3Bp6ZL7f+qr/n7Y7ozCdTotfC5SjGa0d3bpLJzaOCd1ZVuUKCY1EZ9Exrz3halXtQor"
        + "ubXGMfRn9vrZJY4LCGjPKEZiQa3IfKsRXc+RmHMbmzhe63Xw1tXIIyu4sLP9pLfQXENN89T1fn5vKeisyvJ2RPQwGS1+rRE2x25J4cFNxmxEsGNnqhMsJajF"
        + "hrvlH+Q+3vvNZn3IiH3cVtGoypdloHIiDyqMuCJyqJ0d0G8453NYv40r5xFZaAtrpw03d8+iWASE4hLNJMVvonW/DTBNMDEwDQYJYIZIAWUDBAIBBQAEIINH"
        + "telWFWCXaVpReHkAByhAmTTBuUfju5dLMXxhYyKBBBTntWZy29fggLmtbogfRimsrB2IjQICJxA=";

    // The same with -J-Dkeystore.pkcs12.legacy, as Java wrote it before version 16: RC2 with 40 bits.
    private const string OldPkcs12 =
        "MIIGpAIBAzCCBl0GCSqGSIb3DQEHAaCCBk4EggZKMIIGRjCB2wYJKoZIhvcNAQcBoIHNBIHKMIHHMIHEBgsqhkiG9w0BDAoBAqB3MHUwKQYKKoZIhvcNAQwB"
        + "AzAbBBR6LTVFEmvkhzNe9W8YYLHq1jbBVwIDAMNQBEhSZ5wPGGoWmwvPaIpL7g5WrMeTKFtDk/IvXg9gxjA1ZcVSMYOtv3gF86ea6DBYYKM7b5WsCvT9Q+3F"
        + "v5WT3ukf/C6yZpMIndoxPDAXBgkqhkiG9w0BCRQxCh4IAG4AbwBkAGUwIQYJKoZIhvcNAQkVMRQEElRpbWUgMTc5Nzk0NTE3NTA2NzCCBWQGCSqGSIb3DQEH"
        + "BqCCBVUwggVRAgEAMIIFSgYJKoZIhvcNAQcBMCkGCiqGSIb3DQEMAQYwGwQUfXAQzMESWyxBwRkfVMhwept/xPcCAwDDUICCBRDATRAnAsJ+Uv9Jb1SsUTtv"
        + "MgYbJiqR7EvZLrHk/4khzsEGt32KvQWtg0DZLVt6zgI4+Jthdxwdj+d78Vmu+C+TtdgD5bQsShDRhbsJT4fx7Npbx2zMOf5fObrAgQIadS2Rius43twNalY5"
        + "Em/mrvstQeJFrn6g7eVVBw44VPSEz2Zl1sZMjv5teo2jMgVIhqTyWpfZ1Ei8Xdc9m/oKAM10TR0auTzzNPA/tyXiGPTTjAI5+B4mYSK8tgmA03SWv4R1xcc2"
        + "s/m6mFDL5xd7ZJXVnavsYRh2YCcElwdfvJ0rAiWDG6bIbXjU/RSFT4HQKrYuDLQTWy1YmVYXEueooxXmpTCUIIm3b+6Fl4wlSC+RiYozjeL6D6mwY7h0TWkO"
        + "V5ACopw/UrFGNzqYWN+VVtATsLO72o+FGeIi13kZURCqkns8q52HNGws5DhEpz6CWaZX2F3idMRDpnpydsP3ltUn5uMq2DJ2yscBUVKrw3Pu7lflRhIwYpKm"
        + "GrQ4woJytqL3danz90qPGbAohAJISPgtXs0cgUaKctqbt/VZFGRDV00Yb4DlQ2DwqfQks3uS4ioUPA4HqJlC73+D+jMc/rqDEKyyhRHO/cp6bxsOYHHKFncG"
        + "Td96Zwlan0H6wBwZ9fQCrB/RL+aN/N5z+NmAWlULoR7d9dvA7kbOnTyfDQURsiyGtQQHBvYI003+fTBZjsty5T43TRzuS2CzDrLcxonNxVVQHrK1f1VVe/Dp"
        + "4XAFI4YBEuCwbT0gUHY1hc80ZqADGturJxk7LX3kow7THlCIkdKJoRBeMYjZ+fJvnA18SLl4GZiwO96GeO2yYInoMpK4Bow1w1g5Q6TZlyWhq8LaYk+akeJg"
        + "gew09Ue77P1o09xWdieXxHW5agzcEd0uI7jwDQv03ISPOOb8CTyHItpuO2lzjR90Wa/lABCmjT3i16iPP9mj6OgDUgQAxJ3RaLodyrbLH5E8S8TXuwK85Q9y"
        + "uD7qxM2EqrKNXJklxL3fl9YxKIDp0W/oWHJj7qyQEfIYUs5VVYFF19K9l1Wa/3Tey67YKxOypLGay4TYFwZBlDFwHxfw0MsU4/oamQCaSH/ksdgZUWBz6Id+"
        + "FaDtUGyi5tCwBVGjmNiB3s/KjvwqZxElqLH5IIwWNXvJShKFPnMqSB6fLBdaGPJm8LuB9u83hRfisS46GMlqa8npTGP3KWK5Lwu+VSP2I2EZ4Vk1E3HjwxgJ"
        + "n29KxViDI1PtMyZsXhACBwN/o+Yzl6OC65AzUrzG2IEcZnzB8UQSVuCavVbza/I37Pk9AWQwQIm9qHHTAV1n19yZHScu0aooLszhrWGL9fn2ewkWa721dPvJ"
        + "EwbLX18MfTuajZJUu4G67rKeMjnQ4/k+HeNz8o7L11p3Vhk21IEIfZlyiqPaPlM1x039RGIKpGHgGNfosk/3jfr+tXIoNup37SRBuHOdSPIzeZ3H6MGPXeg3"
        + "tSJH/wBqvcrCSRW7XA6YMd5nfJqsEElUkcdyqTjRfZMPhfXk/s2FIlKjmlpI4Q1A7kTNeGcAY89TnR3CkwT7JAdGtKy0JKCa+oPEYQ2IKkNE350YoI/HCtjf"
        + "/1gmV7DeasRx3pYTX5x0moDvRr4NeSwIRzW811a30eOaKJ2meTI+JjxOZ7xkNH2Mc4relDSM99SFK/6Kxa8TqPnPrf1Pu94nO56qsGErWZKmF6lIzaIQ6J9t"
        + "X7tSoBtNrBjnTkLIGzFWd7xPXSYwPjAhMAkGBSsOAwIaBQAEFMxBml4mVmYMEueFNgEXQCHUOLduBBShu3KCRHWPceK680l1fxZ28Ekn5QIDAYag";

    private const string OnlyKey =
        "MIIFjAIBAzCCBTYGCSqGSIb3DQEHAaCCBScEggUjMIIFHzCCASYGCSqGSIb3DQEHAaCCARcEggETMIIBDzCCAQsGCyqGSIb3DQEMCgECoIG9MIG6MGYGCSqG"
        + "SIb3DQEFDTBZMDgGCSqGSIb3DQEFDDArBBSTEbCtDqud2xtymce94A80x5RkswICJxACASAwDAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEFv1Ci+RVW3b"
        + "QuHiq14chu0EUMMIr7uPwChcrOuM6succsfe1JMgAX292ZyrTEbR/XFuGswFNHlEwM6nHhihX5apH4bgIuoKLpwuoMJuRouXTxK+XRRxqpL1sSCRqekxP1I7"
        + "MTwwFwYJKoZIhvcNAQkUMQoeCABuAG8AZABlMCEGCSqGSIb3DQEJFTEUBBJUaW1lIDE3OTc5NDUxNzA2ODUwggPxBgkqhkiG9w0BBwagggPiMIID3gIBADCC"
        + "A9cGCSqGSIb3DQEHATBmBgkqhkiG9w0BBQ0wWTA4BgkqhkiG9w0BBQwwKwQUdvvYtqODRZIIdvAk8VdsI8RxFswCAicQAgEgMAwGCCqGSIb3DQIJBQAwHQYJ"
        + "YIZIAWUDBAEqBBBZFH76UQiCCflB8yK6ZpobgIIDYMFDPBgmmnJJB5cRa0eO6RMFen0XKAJ/vODKeh5npVJ3SW3BL1b8BzLKU1iAVu0efjR9Z8c16wMeuUCc"
        + "UTlcvRPwphAhiJB0w1RdPEf/cuN8Gc8M+iJqZd4ljpAYf6UODrMMq13PZzRcNoiwmIZCj7rBR9e951Zjp6cl3fMOHNZDWMOh+uOFw72iWPzS+0N2I8G2CTFK"
        + "0ysc8rIYXpNezwe4IMpbPlPijzRobBjNxG8Oao8S77IBrBmPNuVUnNM6dF8MMhfqdywahIRn66xSJmhb7ChSDHxJTEuukHdylro3UMLwfiWVI08k4AbczuZb"
        + "FYFPhKtrplmWabxuFbktcuGhPnDTr82VL1BhrKLJ52URr2XWJKjSZxwP+PpHi8ZQCac+oSRbd5Ue6plA85yGw3sZ+X6SbHGZ5+YueTiC3HTScQL+Y81CqUMK"
        + "NQRKN0WluIaxPRbGwvSglAszH2xI9cbNJ4plQ7DxQd4LqY+lqHaAk9dzFZkPnc2gROluIR8h0bLtNBrPMkQhnt2Aq45lFAzzQfuc3mMdxhOIKn6EbV8lVlAw"
        + "ipik8T6WCq95csvuAzpHvcQBBvT38cVtmyw/ykjMv2gQV2FJpYIXLL7p/toolwA6RlW6hM6hDWzp54lw+1NdCt885E+LyR4YrKGxWYhOoA1lVZaZq5lXf8jp"
        + "O9YcqjU+8avwRx9bg1dOYhwnQiy4Ku66/JK1acM+ER601rp2Wewsltjshs559xr6eDkx3gxvGjjKgfERRfLZhY6NDVxnmHOVxy/5pePpVlo0/H727HjXJUls"
        + "nJI888UPXdaTeBzN1QlgCRrcvCaSTkYYZPvswM+5BP3mgnq8i/p5da/CMLr8k7KlHLn2Knz7DpEwq1OnHpFhesp2CuB+unKybN1dlAM/q0OdhbxBB4+pP9dT"
        + "rKQzRoQPg8gwbr3XF/f92WY98/1wMRQfgPsx8GLA1tzFhEn2EKiWewlm528AZ1QTJR2krhOQIJ2pEy4e+FhY5D3hLDlCvk7eNa0/sGK5WKxRJ7It9VjkUwUJ"
        + "xPlGfF6LqvEVuNUwPUAkb108Z8chYXe6Y1jGK/5B4nduPJLgLYagGPD6elnUeNwcq8sKK9FMC80Al34xzZgbBCBo/M31XujjD5gPLds8jQBuQpHnSzBNMDEw"
        + "DQYJYIZIAWUDBAIBBQAEIBg2hS3CjnlC5C4DnpcmrRDrtUv1itdWhd/armuoPSj+BBS8xHDvEF5epK1km6RKy8U8dSzrMQICJxA=";

    private const string OnlyKeyJks =
        "/u3+7QAAAAIAAAABAAAAAQAEbm9kZQAAAaKd4jMKAAAAfzB9MA4GCisGAQQBKgIRAQEFAARr9RVBa4QL98o2PrcHs5x8KW/z7d1+16992dnvSnAXRkWLXV7T"
        + "FxWojBoPUoELQMIQAaJ4PycI6PRDSIjTa5l99+094qw1ymv/3xYVcimYc+Fecf2HsiGh0l7bU1PWXu8HNEKUWkl/qwLAZ2UAAAACAAVYLjUwOQAAAVowggFW"
        + "MIH9oAMCAQICCQCa+4bU63B4DTAKBggqhkjOPQQDAjANMQswCQYDVQQDEwJDQTAgFw0yNjEyMjIxMzEyNDhaGA8yMTI2MTEyODEzMTI0OFowDzENMAsGA1UE"
        + "AxMEbm9kZTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABM1ZqfWQgfmiQHCT0MSy1gw1RDT4txbr5eqdyP9j8/FBRaViwQN9gCOFgKXcoim8rh0kpbGJmCvo"
        + "NgkAhPuDfVyjQjBAMB0GA1UdDgQWBBRcbHG39L+CM5NSoMB/aQn/4rBXGzAfBgNVHSMEGDAWgBSlXpzOSwG2Culu/kGznL9EasL75zAKBggqhkjOPQQDAgNI"
        + "ADBFAiAayCaUQux/v+eAe5U41Dq2wzvSjbUM1dKZJR5QF5yB6wIhAIRXZR3LO2lfsnba4ALOgDM9Y+ssjjODG3ZMscZWGf77AAVYLjUwOQAAAUgwggFEMIHq"
        + "oAMCAQICCHckcosdnMzLMAoGCCqGSM49BAMCMA0xCzAJBgNVBAMTAkNBMCAXDTI2MTIyMjEzMTIyNloYDzIxMjYxMTI4MTMxMjI2WjANMQswCQYDVQQDEwJD"
        + "QTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABFKg/IJYpj1vI8U8wpwh4ZrGzW6EP4wAZUJ47DC0aLJNkJXw02VUmQd+7oSROfVMJr7n8DjWG/ntd0qU798o"
        + "c9WjMjAwMB0GA1UdDgQWBBSlXpzOSwG2Culu/kGznL9EasL75zAPBgNVHRMBAf8EBTADAQH/MAoGCCqGSM49BAMCA0kAMEYCIQDK+d7NYRSD9DBh4z9PVUJF"
        + "6rzZqVYxltk8YZBBf7YHMgIhAIPAQd5LVpgnMJH/gJUY5hFcR5G5b29DL48mSRE/IcvvJruhyr1zDyAKQOivo9pY7R6jR4g=";

    [Theory]
    [InlineData(Pkcs12, "CN=Other", "CN=node")]
    [InlineData(OldPkcs12, "CN=Other", "CN=node")]
    [InlineData(OnlyKey, "CN=node")]
    [InlineData(OnlyKeyJks, "CN=node")]
    public void Trusted_entries_and_the_first_certificate_of_a_key_are_trusted(string store, params string[] trusted) =>
        Assert.Equal(
            trusted,
            CertificateStores
                .ReadTrusted(Convert.FromBase64String(store), "changeit")
                .Select(static certificate => DistinguishedName.ToText(certificate.SubjectName))
                .Order(StringComparer.Ordinal)
        );

    [Theory]
    [InlineData("changeit")]
    [InlineData("")]
    [InlineData(null)]
    public void A_file_of_other_programs_without_keys_is_trusted_as_a_whole(string? password)
    {
        X509Certificate2 authority = X509CertificateLoader.LoadCertificate(new TestAuthority().Certificate.RawData);
        byte[] store = new X509Certificate2Collection(authority).Export(X509ContentType.Pkcs12, password)!;
        Assert.Equal(authority.Thumbprint, Assert.Single(CertificateStores.ReadTrusted(store, password)).Thumbprint);
    }

    [Theory]
    [InlineData(PbeEncryptionAlgorithm.Aes256Cbc, "pässwörd", "pässwörd")]
    [InlineData(PbeEncryptionAlgorithm.Aes128Cbc, "", null)]
    [InlineData(PbeEncryptionAlgorithm.TripleDes3KeyPkcs12, "pässwörd", "pässwörd")]
    [InlineData(PbeEncryptionAlgorithm.TripleDes3KeyPkcs12, "", null)]
    [InlineData(PbeEncryptionAlgorithm.TripleDes3KeyPkcs12, null, null)]
    [InlineData(PbeEncryptionAlgorithm.TripleDes3KeyPkcs12, null, "")]
    public void Only_marked_entries_are_trusted_with_any_cipher_and_password(PbeEncryptionAlgorithm cipher, string? written, string? given)
    {
        X509Certificate2 marked = new TestAuthority().Certificate;
        var contents = new Pkcs12SafeContents();
        contents.AddCertificate(new TestAuthority().Certificate);
        // Java's attribute trustedKeyUsage, with the value anyExtendedKeyUsage.
        contents
            .AddCertificate(marked)
            .Attributes.Add(new AsnEncodedData("2.16.840.1.113894.746875.1.1", Convert.FromHexString("0604551D2500")));
        var store = new Pkcs12Builder();
        store.AddSafeContentsEncrypted(contents, written, new PbeParameters(cipher, HashAlgorithmName.SHA1, 10));
        store.SealWithMac(written, HashAlgorithmName.SHA256, 10);

        Assert.Equal(marked.Thumbprint, Assert.Single(CertificateStores.ReadTrusted(store.Encode(), given)).Thumbprint);
    }

    [Fact]
    public void A_truststore_holds_no_private_keys() =>
        Assert.All(CertificateStores.ReadTrusted(Convert.FromBase64String(Pkcs12), "changeit"), static certificate =>
            Assert.False(certificate.HasPrivateKey)
        );
}

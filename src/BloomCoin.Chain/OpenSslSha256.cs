using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace BloomCoin.Chain;

/// <summary>
/// Computes the SHA-256 of short inputs with OpenSSL 3's low-level functions, which are faster than .NET's own calls to the same library.
/// </summary>
/// <remarks>
/// For the 134 bytes of a PHASE, .NET needs 420 ns of processor time, of which the hash takes 120: it clears OpenSSL's error queue three
/// times and allocates a new context for each hash. The functions used here neither fail nor block, so the garbage collector's transition
/// can be suppressed for short inputs. OpenSSL has deprecated them in favour of its provider API. Where they are missing or give wrong
/// results, callers use .NET's implementation.
/// </remarks>
internal static unsafe class OpenSslSha256
{
    /// <summary>The longest input in bytes. It takes less than a microsecond, during which a garbage collection may have to wait.</summary>
    public const int MaxLength = 1024;

    /// <summary>Space for a SHA256_CTX, which has 112 bytes.</summary>
    private const int StateBytes = 128;

    private static readonly delegate* unmanaged[Cdecl, SuppressGCTransition]<byte*, int> Init;
    private static readonly delegate* unmanaged[Cdecl, SuppressGCTransition]<byte*, byte*, nuint, int> Update;
    private static readonly delegate* unmanaged[Cdecl, SuppressGCTransition]<byte*, byte*, int> Final;

    static OpenSslSha256()
    {
        if (!OperatingSystem.IsLinux()
            || !NativeLibrary.TryLoad("libcrypto.so.3", out var library)
            || !NativeLibrary.TryGetExport(library, "SHA256_Init", out var init)
            || !NativeLibrary.TryGetExport(library, "SHA256_Update", out var update)
            || !NativeLibrary.TryGetExport(library, "SHA256_Final", out var final)) return;
        Init = (delegate* unmanaged[Cdecl, SuppressGCTransition]<byte*, int>)init;
        Update = (delegate* unmanaged[Cdecl, SuppressGCTransition]<byte*, byte*, nuint, int>)update;
        Final = (delegate* unmanaged[Cdecl, SuppressGCTransition]<byte*, byte*, int>)final;
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        Hash(stackalloc byte[99], digest);
        IsAvailable = digest.SequenceEqual(SHA256.HashData(new byte[99]));
    }

    /// <summary>Whether the functions exist on this machine and give the same result as .NET.</summary>
    public static bool IsAvailable { get; }

    /// <summary>Computes a hash without allocating.</summary>
    /// <param name="bytes">The input.</param>
    /// <param name="digest">Receives the 32 bytes of the hash. It may overlap the input.</param>
    /// <returns>
    /// False if the input is longer than <see cref="MaxLength"/> or the functions are not available. Use .NET's implementation then.
    /// </returns>
    public static bool TryHash(ReadOnlySpan<byte> bytes, Span<byte> digest)
    {
        if (bytes.Length > MaxLength || !IsAvailable) return false;
        Hash(bytes, digest);
        return true;
    }

    /// <remarks>
    /// The state is not zeroed first. The JIT would do that with AVX, and recent Intel processors then take as long to switch to OpenSSL's
    /// SSE code and back as to hash.
    /// </remarks>
    [SkipLocalsInit]
    private static void Hash(ReadOnlySpan<byte> bytes, Span<byte> digest)
    {
        if (digest.Length < SHA256.HashSizeInBytes) throw new ArgumentException("a hash has 32 bytes", nameof(digest));
        var state = stackalloc byte[StateBytes];
        fixed (byte* data = bytes, hash = digest)
        {
            Init(state);
            Update(state, data, (nuint)bytes.Length);
            Final(hash, state);
        }
    }
}

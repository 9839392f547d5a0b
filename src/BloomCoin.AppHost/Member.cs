using System.Net;
using System.Net.Sockets;

namespace BloomCoin.AppHost;

/// <summary>A process of the demo network, with its ports on 127.0.0.1.</summary>
internal sealed record Member(string Name, int PeerPort, int HttpPort, int SiloPort, int ClientPort)
{
    public string PeerAddress => $"127.0.0.1:{PeerPort}";

    public string Url => $"http://127.0.0.1:{HttpPort}";

    public void RequireFreePorts()
    {
        foreach (var port in (int[])[PeerPort, HttpPort, SiloPort, ClientPort])
        {
            try
            {
                using var listener = new TcpListener(IPAddress.Loopback, port);
                listener.Start();
            }
            catch (SocketException taken)
            {
                throw new DistributedApplicationException(
                    $"port {port} of {Name} is in use: end the program that has it, or choose other ports, as in --Demo:Port=18500", taken);
            }
        }
    }
}

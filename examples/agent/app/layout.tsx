import type { ReactNode } from 'react';
import './style.css';

export const metadata = { title: 'Order assistant', icons: 'data:,' };

export default function Layout({ children }: { children: ReactNode }) {
  return (
    <html lang="en">
      <body>
        <main>
          <h1>Order assistant</h1>
          {children}
        </main>
      </body>
    </html>
  );
}
